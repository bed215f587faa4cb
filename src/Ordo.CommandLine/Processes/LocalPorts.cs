using System.Net;
using System.Net.Sockets;

namespace Ordo.CommandLine;

/// <summary>A port cannot be listened on. The message is one line and says what to do.</summary>
public sealed class ListenException(string message) : CommandException(message);

/// <summary>Finds free TCP ports on this machine, and explains why a port cannot be used.</summary>
public static class LocalPorts
{
    // Below the range from which the operating system takes the ports of clients, and above those of well-known
    // services.
    private const int MinRandomPort = 10_000;
    private const int MaxRandomPort = 32_000;
    private const int MaxFindPortAttempts = 200;

    /// <summary>The first of some ports in a row, on none of which anybody listens now.</summary>
    /// <exception cref="ListenException">There are none.</exception>
    public static int FindFreePorts(int count = 1) =>
        Enumerable
            .Range(0, MaxFindPortAttempts)
            .Select(_ => Random.Shared.Next(MinRandomPort, MaxRandomPort - count))
            .FirstOrDefault(first =>
                Enumerable.Range(first, count).All(port => GetBindError(new IPEndPoint(IPAddress.Any, port)) is null)
            )
            is > 0
                and var firstPort
            ? firstPort
            : throw new ListenException($"no free port was found between {MinRandomPort} and {MaxRandomPort}.");

    /// <summary>What keeps a listener from an address; null when nothing does.</summary>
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

    /// <summary>Returns the error to report if a port cannot be listened on, or null if it can.</summary>
    /// <param name="displayName">The address as the message names it.</param>
    public static ListenException? Check(IPEndPoint address, string displayName) =>
        GetBindError(address) is not { } bindError ? null
        : bindError.SocketErrorCode == SocketError.AddressAlreadyInUse
            ? new ListenException($"{displayName} is taken: stop what listens there, or choose another port.")
        : new ListenException($"{displayName} cannot be listened on: {bindError.Message}.");
}
