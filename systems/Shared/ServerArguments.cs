using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;

namespace Ordo.Systems.Shared;

/// <summary>The command-line options that the servers share.</summary>
internal static class ServerArguments
{
    public const string Localhost = "localhost";

    /// <summary>
    /// Creates <c>--host</c>. It accepts only an IP address or <c>localhost</c>, so that DNS cannot change which
    /// interface the server exposes.
    /// </summary>
    public static Option<IPAddress> CreateHostOption() =>
        new("--host")
        {
            Description = $"The IP address to listen on. Use 0.0.0.0 for all interfaces. Default {IPAddress.Loopback}.",
            HelpName = "IP",
            DefaultValueFactory = _ => IPAddress.Loopback,
            CustomParser = ParseHost,
        };

    private static IPAddress? ParseHost(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (IPAddress.TryParse(text == Localhost ? $"{IPAddress.Loopback}" : text, out var address))
        {
            return address;
        }

        result.AddError($"--host must be an IP address of this machine, not '{text}'");
        return null;
    }
}
