using System.Net;
using System.Net.Sockets;

namespace Ordo.CommandLine;

/// <summary>A port cannot be listened on. The message is one line and says what to do.</summary>
public sealed class PortException(string message) : CommandException(message);

/// <summary>Finds free TCP ports on this machine, and explains why a port cannot be used.</summary>
public static class LocalPorts
{
    // Below the range from which the operating system takes the ports of clients, and above those of well-known
    // services.
    private const int LowestFree = 10_000;
    private const int HighestFree = 32_000;
    private const int MaxTries = 200;

    /// <summary>The first of some ports in a row, on none of which anybody listens now.</summary>
    /// <exception cref="PortException">There are none.</exception>
    public static int FindFree(int count = 1) =>
        Enumerable
            .Range(0, MaxTries)
            .Select(_ => Random.Shared.Next(LowestFree, HighestFree - count))
            .FirstOrDefault(first =>
                Enumerable.Range(first, count).All(port => Trouble(new IPEndPoint(IPAddress.Any, port)) is null)
            )
            is > 0
                and var free
            ? free
            : throw new PortException($"no free port was found between {LowestFree} and {HighestFree}.");

    /// <summary>What keeps a listener from an address; null when nothing does.</summary>
    public static SocketException? Trouble(IPEndPoint address)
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
    /// <param name="shown">The address as the message names it.</param>
    public static PortException? Check(IPEndPoint address, string shown) =>
        Trouble(address) is not { } trouble ? null
        : trouble.SocketErrorCode == SocketError.AddressAlreadyInUse
            ? new PortException($"{shown} is taken: stop what listens there, or choose another port.")
        : new PortException($"{shown} cannot be listened on: {trouble.Message}.");
}
