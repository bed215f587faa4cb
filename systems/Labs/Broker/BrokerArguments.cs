using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.CommandLine;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Broker;

/// <summary>The command-line options that the ZeroMQ commands share.</summary>
internal static class BrokerArguments
{
    public static Option<string> CreateBrokerHostOption() =>
        new("--host")
        {
            Description = $"The host of the broker. Default {ServerArguments.Localhost}.",
            HelpName = "HOST",
            DefaultValueFactory = _ => ServerArguments.Localhost,
            CustomParser = ParseHost,
        };

    /// <summary>Validates a host, and removes the brackets around an IPv6 address.</summary>
    private static string? ParseHost(ArgumentResult result)
    {
        if (HostAndPort.TryCreate(result.Tokens[0].Value, "1", out var address, out var error))
        {
            return address.Host;
        }

        result.AddError(error);
        return null;
    }
}
