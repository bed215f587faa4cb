using System.CommandLine;
using System.Runtime.CompilerServices;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Cli.Contexts;
using Ordo.Client;

namespace Ordo.Cli;

/// <summary>The options that all commands share. They may appear before or after the name of the command.</summary>
internal static class GlobalOptions
{
    public static Option<bool> Json { get; } =
        new("--json")
        {
            Description = "Print only JSON on standard output, and a failure as JSON on standard error.",
            Arity = ArgumentArity.Zero,
            Recursive = true,
        };

    /// <summary>A command reads its options only once, because its token file can be a pipe.</summary>
    private static readonly ConditionalWeakTable<ParseResult, CliContext> ConnectionOptions = [];

    public static Option<string> Context { get; } =
        Create(
            "--context",
            "NAME",
            $"Use this saved context instead of the current one. [{ConnectionResolver.ContextVariable}]"
        );

    public static Option<string> Server { get; } =
        Create(
            "--server",
            "host:port,…",
            "The API addresses of one or more members, separated by commas. Put https:// before them for TLS. "
                + $"[{ConnectionResolver.ServerVariable}, default: {ConnectionResolver.DefaultServers}]"
        );

    public static Option<string> TokenFile { get; } =
        Create(
            "--token-file",
            "FILE",
            $"Read the token from this file, also after it changes. [{ConnectionResolver.TokenFileVariable}, or "
                + $"{ConnectionResolver.TokenVariable} for the token itself]"
        );

    public static Option<bool> AllowInsecureToken { get; } =
        new("--allow-insecure-token")
        {
            Description =
                "Allow sending the token to other machines without TLS. "
                + $"[{ConnectionResolver.AllowInsecureTokenVariable}]",
            Arity = ArgumentArity.Zero,
            Recursive = true,
        };

    public static Option<string> Ca { get; } =
        Create("--ca", "FILE", $"Use TLS, and trust only the CAs in this PEM file. [{ConnectionResolver.CaVariable}]");

    public static Option<TimeSpan?> Timeout { get; } =
        new DurationOption(
            "--timeout",
            "How long each request may take, including retries. Default: 12s.",
            "200ms",
            "10m"
        )
        {
            Recursive = true,
        };

    /// <summary>The options of the commands that connect to a cluster.</summary>
    public static IReadOnlyList<Option> ForClients { get; } =
    [Context, Server, TokenFile, AllowInsecureToken, Ca, Timeout, Json];

    extension(ParseResult parsed)
    {
        public bool WantsJson => parsed.GetValue(Json);

        /// <summary>Returns the connection settings that are given on the command line.</summary>
        public CliContext GetConnectionOptions() => ConnectionOptions.GetOrAdd(parsed, ReadConnectionOptions);

        /// <summary>Combines the options with the environment and the selected context.</summary>
        public ConnectionSettings GetConnection() =>
            ConnectionResolver.Resolve(
                parsed.GetConnectionOptions(),
                parsed.GetValue(Context),
                Environment.GetEnvironmentVariable,
                ContextFile.Load()
            );

        /// <inheritdoc cref="ClientFactory.ConnectAsync(ConnectionSettings, bool)"/>
        public Task<OrdoClient> ConnectAsync(bool useSession = false) =>
            ClientFactory.ConnectAsync(parsed.GetConnection(), useSession);
    }

    private static CliContext ReadConnectionOptions(ParseResult parsed)
    {
        var (token, tokenFile) = parsed.GetValue(TokenFile) is { } path
            ? ConnectionResolver.ReadTokenFile(path, TokenFile.Name)
            : default;
        return new()
        {
            Server = parsed.GetValue(Server),
            Token = token,
            TokenFile = tokenFile,
            AllowInsecureToken = parsed.GetValue(AllowInsecureToken) ? true : null,
            Ca = parsed.GetValue(Ca) is { } ca ? Path.GetFullPath(ca) : null,
            Timeout = parsed.GetValue(Timeout),
        };
    }

    /// <remarks>An empty value is rejected, so that an unset shell variable cannot select another cluster.</remarks>
    private static Option<string> Create(string name, string helpName, string description)
    {
        var option = CommonOptions.Text(name, helpName, description);
        option.Recursive = true;
        return option;
    }
}
