using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Ordo.CommandLine;

namespace Ordo.Classics.Hosting;

/// <summary>Connections that serve one request, on both sides.</summary>
internal static class Connections
{
    /// <summary>
    /// How long a client may take to send or to leave: a connection closed before could cost it the answer.
    /// </summary>
    private static readonly TimeSpan LeaveLimit = TimeSpan.FromSeconds(1);

    /// <summary>Asks a server over a connection of its own, and gives all that it answers.</summary>
    /// <param name="server">Its address.</param>
    /// <param name="request">What it is asked.</param>
    /// <param name="missing">What to say when it cannot be reached.</param>
    /// <exception cref="CommandException">It cannot be reached.</exception>
    public static async Task<string> AskAsync(HostAndPort server, string request, string missing)
    {
        try
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(server.Host, server.Port);
            await using var stream = connection.GetStream();
            await stream.WriteAsync(Encoding.ASCII.GetBytes(request));
            connection.Client.Shutdown(SocketShutdown.Send); // No server need guess whether that was all.
            using var answer = new StreamReader(stream, Encoding.ASCII);
            return await answer.ReadToEndAsync();
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            throw new CommandException(missing);
        }
    }

    /// <summary>Sends an answer in one piece.</summary>
    public static async Task SendAsync(this ConnectionContext client, string answer)
    {
        Encoding.ASCII.GetBytes(answer, client.Transport.Output);
        await client.Transport.Output.FlushAsync();
    }

    /// <summary>Lets the client leave first; what it still sends means nothing.</summary>
    public static async Task LeftAsync(this ConnectionContext client)
    {
        using var limit = new CancellationTokenSource(LeaveLimit);
        try
        {
            while (await client.Transport.Input.ReadAsync(limit.Token) is { IsCompleted: false } more)
            {
                client.Transport.Input.AdvanceTo(more.Buffer.End);
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            // It has its answer.
        }
    }
}
