using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;

namespace Ordo.Transfer.Commands;

/// <summary>Resolves and binds addresses, and converts socket errors to command-line errors.</summary>
internal static class SocketHelpers
{
    /// <summary>
    /// Resolves a host name. An IPv4 address is preferred, because non-Ordo stop-and-wait servers may listen only on
    /// IPv4.
    /// </summary>
    /// <exception cref="CommandException">The host cannot be resolved.</exception>
    public static IPEndPoint ResolveEndPoint(HostAndPort target)
    {
        try
        {
            var addresses = Dns.GetHostAddresses(target.Host);
            var address = addresses.FirstOrDefault(address => address.AddressFamily == AddressFamily.InterNetwork)
                ?? addresses[0];
            return new IPEndPoint(address, target.Port);
        }
        catch (SocketException exception)
        {
            throw new CommandException($"Cannot resolve the host '{target.Host}': {exception.Message}.");
        }
    }

    /// <summary>Opens a listener with the given factory.</summary>
    /// <exception cref="CommandException">The port is in use, or the address cannot be bound.</exception>
    public static T OpenListener<T>(Func<T> open, IPEndPoint local)
    {
        try
        {
            return open();
        }
        catch (SocketException exception)
        {
            throw new CommandException(
                exception.SocketErrorCode == SocketError.AddressAlreadyInUse
                    ? $"UDP port {local} is taken. Stop the process that uses it, or choose another port."
                    : $"Cannot listen on UDP port {local}: {exception.Message}."
            );
        }
    }
}
