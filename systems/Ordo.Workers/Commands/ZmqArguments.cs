using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.CommandLine;

namespace Ordo.Workers.Commands;

/// <summary>
/// Arguments and options that the verbs of ZeroMQ share, each with its limits in the line that refuses a wrong value.
/// </summary>
internal static class ZmqArguments
{
    public static Option<string> CreateBrokerHostOption() =>
        new("--host")
        {
            Description = $"The host of the broker. Default {ServerArguments.Localhost}.",
            HelpName = "HOST",
            DefaultValueFactory = _ => ServerArguments.Localhost,
            CustomParser = ParseHost,
        };

    /// <summary>An address of IPv6 may stand in brackets; they are no part of it.</summary>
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
