using Ordo.CommandLine;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>The document's client, which opens a connection and calls <c>get_id</c> once.</summary>
internal static class IdClient
{
    /// <summary>
    /// How long the client waits for a response. This exceeds the server's own request timeout, so that the user sees
    /// the server's error message instead of a client timeout.
    /// </summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromMinutes(3);

    public static string FormatId(long id) => $"Current ID is : {id} ";

    /// <exception cref="CommandException">The server is unreachable, or issued no ID.</exception>
    public static async Task<long> GetIdAsync(HostAndPort server, CancellationToken cancellation)
    {
        // The document's examples use 0.0.0.0 for the local machine, which .NET rejects as a destination.
        var destination = server.Host == "0.0.0.0" ? server with { Host = "127.0.0.1" } : server;
        try
        {
            using var client = new XmlRpcClient(destination.ToUri());
            var call = new XmlRpcCall(IdServer.GetIdMethodName, []);
            return await client.CallAsync(call, ResponseTimeout, cancellation) is long id
                ? id
                : throw new CommandException($"The response of {server} is not an integer. Check the address.");
        }
        catch (XmlRpcFaultException fault)
        {
            throw new CommandException($"{server} issued no ID: {fault.Message}");
        }
        catch (IOException)
        {
            throw new CommandException(
                $"No server responds at {server}. "
                    + "Try another address, or start the servers with 'ordo systems primary up'."
            );
        }
    }
}
