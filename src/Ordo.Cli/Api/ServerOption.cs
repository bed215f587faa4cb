using System.CommandLine;
using Ordo.CommandLine;

namespace Ordo.Cli.Api;

/// <summary><c>--server</c> and what holds without it.</summary>
internal static class ServerOption
{
    private const string ServerEnvironmentVariable = "ORDO_SERVER";
    private const string DefaultServers = "127.0.0.1:7410,7420,7430";

    public static Option<IReadOnlyList<ApiServerAddress>?> Create() =>
        new("--server")
        {
            Description =
                $"API ports to call, in this order: host:port[,host:port or port]. [{ServerEnvironmentVariable}, default: {DefaultServers}]",
            HelpName = "host:port,…",
            CustomParser = result =>
            {
                if (!ApiServerAddress.TryParseList(result.Tokens[0].Value, out var servers))
                {
                    result.AddError(FormatInvalidServersError("--server", result.Tokens[0].Value));
                }

                return servers;
            },
        };

    public static ApiClient CreateApiClient(this ParseResult parsed, Option<IReadOnlyList<ApiServerAddress>?> option) =>
        new(parsed.GetServers(option));

    /// <summary>The option's servers, else those of the environment, else those of <c>ordo up</c>.</summary>
    public static IReadOnlyList<ApiServerAddress> GetServers(
        this ParseResult parsed,
        Option<IReadOnlyList<ApiServerAddress>?> option
    )
    {
        if (parsed.GetValue(option) is { } specified)
        {
            return specified;
        }

        var text = Environment.GetEnvironmentVariable(ServerEnvironmentVariable) is { Length: > 0 } variable
            ? variable
            : DefaultServers;
        return ApiServerAddress.TryParseList(text, out var servers)
            ? servers
            : throw new CommandException(
                $"{FormatInvalidServersError(ServerEnvironmentVariable, text)}.",
                CommandException.UsageExitCode
            );
    }

    private static string FormatInvalidServersError(string source, string text) =>
        $"{source} must be host:port[,host:port or port], not '{text}'";
}
