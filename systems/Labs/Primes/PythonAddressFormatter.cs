using System.Net;

namespace Ordo.Systems.Labs.Primes;

/// <summary>
/// Formats an address as a Python tuple, so that the output matches that of the original project.
/// </summary>
internal static class PythonAddressFormatter
{
    /// <summary>Formats an endpoint as a tuple, such as <c>('127.0.0.1', 5555)</c>.</summary>
    public static string Format(IPEndPoint address) =>
        Format($"{(address.Address.IsIPv4MappedToIPv6 ? address.Address.MapToIPv4() : address.Address)}", address.Port);

    /// <summary>Formats a host and a port as a tuple, such as <c>('127.0.0.1', 5555)</c>.</summary>
    public static string Format(string host, int port) => $"('{host}', {port})";
}
