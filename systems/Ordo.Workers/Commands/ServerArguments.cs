using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;

namespace Ordo.Workers.Commands;

/// <summary>
/// Where a server listens and where a client asks, each with its limits in the line that refuses a wrong value.
/// </summary>
internal static class ServerArguments
{
    /// <summary>This machine, as it calls itself.</summary>
    public const string Localhost = "localhost";

    /// <summary>
    /// Where a server listens. No name is looked up: what one stands for is not the server's to choose.
    /// </summary>
    public static Option<IPAddress> CreateHostOption() =>
        new("--host")
        {
            Description = $"The address to listen on; 0.0.0.0 is all of the machine. Default {IPAddress.Loopback}.",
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
