using System.CommandLine;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Clients;

/// <summary>The <c>--server</c> option, which names the members that a command connects to.</summary>
internal sealed class ServerOption : Option<IReadOnlyList<ApiServerAddress>?>
{
    private const string EnvironmentVariable = "ORDO_SERVER";
    private const string DefaultServers = "127.0.0.1:7410,7420,7430";

    public ServerOption()
        : base("--server")
    {
        Description =
            "The API addresses of one or more members, as host:port separated by commas. You can omit a repeated "
            + $"host, as in localhost:7410,7420. [environment variable: {EnvironmentVariable}, default: "
            + $"{DefaultServers}]";
        HelpName = "host:port,…";
        CustomParser = result =>
        {
            if (!ApiServerAddress.TryParseList(result.Tokens[0].Value, out var servers))
            {
                result.AddError(FormatError("--server", result.Tokens[0].Value));
            }

            return servers;
        };
    }

    /// <summary>
    /// Returns the servers from <c>--server</c>, or from <c>ORDO_SERVER</c> if the option is omitted. If neither is
    /// set, returns the default addresses of <c>ordo up</c>.
    /// </summary>
    public IReadOnlyList<ApiServerAddress> GetServers(ParseResult parsed)
    {
        if (parsed.GetValue(this) is { } specified)
        {
            return specified;
        }

        var text = Environment.GetEnvironmentVariable(EnvironmentVariable) is { Length: > 0 } variable
            ? variable
            : DefaultServers;
        return ApiServerAddress.TryParseList(text, out var servers)
            ? servers
            : throw new CommandException($"{FormatError(EnvironmentVariable, text)}.", CommandException.UsageExitCode);
    }

    /// <inheritdoc cref="ClientFactory.ConnectAsync(IReadOnlyList{ApiServerAddress})"/>
    public Task<OrdoClient> ConnectAsync(ParseResult parsed) => ClientFactory.ConnectAsync(GetServers(parsed));

    private static string FormatError(string source, string text) =>
        $"{source} must be host:port or a comma-separated list, such as host1:7410,host2:7410 or "
        + $"localhost:7410,7420, not '{text}'";
}
