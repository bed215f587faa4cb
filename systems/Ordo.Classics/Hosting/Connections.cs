using System.Net.Sockets;
using System.Text;
using Ordo.CommandLine;

namespace Ordo.Classics.Hosting;

/// <summary>The client side of protocols that use one TCP connection per request.</summary>
internal static class Connections
{
    /// <summary>Sends a request over a new connection, and returns everything that the server responds.</summary>
    /// <param name="server">The address of the server.</param>
    /// <param name="request">The request, in ASCII.</param>
    /// <param name="missing">The error message for a server that cannot be reached.</param>
    /// <exception cref="CommandException">The server cannot be reached.</exception>
    public static async Task<string> AskAsync(HostAndPort server, string request, string missing)
    {
        try
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(server.Host, server.Port);
            await using var stream = connection.GetStream();
            await stream.WriteAsync(Encoding.ASCII.GetBytes(request));
            connection.Client.Shutdown(SocketShutdown.Send); // This marks the end of the request.
            using var answer = new StreamReader(stream, Encoding.ASCII);
            return await answer.ReadToEndAsync();
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            throw new CommandException(missing);
        }
    }
}
