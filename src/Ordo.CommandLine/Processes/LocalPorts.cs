using System.Net;
using System.Net.Sockets;

namespace Ordo.CommandLine;

/// <summary>The process cannot listen on a port. The one-line message tells the user what to do.</summary>
public sealed class ListenException(string message) : CommandException(message);

/// <summary>Finds free TCP ports on this machine, and explains why a port cannot be used.</summary>
public static class LocalPorts
{
    // This range lies above the ports of well-known services and below the ephemeral ports of clients.
    private const int MinRandomPort = 10_000;
    private const int MaxRandomPort = 32_000;
    private const int MaxFindPortAttempts = 200;

    /// <summary>Returns the first port of a range of consecutive ports that are all free at the moment.</summary>
    /// <exception cref="ListenException">No such range was found.</exception>
    public static int FindFreePortRangeStart(int count = 1)
    {
        for (var attempt = 0; attempt < MaxFindPortAttempts; attempt++)
        {
            var first = Random.Shared.Next(MinRandomPort, MaxRandomPort - count);
            if (Enumerable.Range(first, count).All(port => GetBindError(new IPEndPoint(IPAddress.Any, port)) is null))
            {
                return first;
            }
        }

        throw new ListenException($"no free port was found between {MinRandomPort} and {MaxRandomPort}.");
    }

    /// <summary>Tries to listen on an address. Returns the socket error, or null if the address is free.</summary>
    public static SocketException? GetBindError(IPEndPoint address)
    {
        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(address);
            socket.Listen();
            return null;
        }
        catch (SocketException failure)
        {
            return failure;
        }
    }

    /// <summary>Checks whether this process can listen on a port. Returns the error, or null on success.</summary>
    /// <param name="displayName">The text that identifies the address in the error message.</param>
    public static ListenException? CheckCanListen(IPEndPoint address, string displayName) =>
        GetBindError(address) switch
        {
            null => null,
            { SocketErrorCode: SocketError.AddressAlreadyInUse } => new ListenException(
                $"{displayName} is taken. Stop the process using it, or choose another port."
            ),
            var bindError => new ListenException($"{displayName} cannot be listened on: {bindError.Message}."),
        };
}
