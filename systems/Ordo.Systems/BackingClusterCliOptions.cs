using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Systems;

/// <summary>The options that say what a system stands on.</summary>
public sealed class BackingClusterCliOptions
{
    /// <param name="system">The name of its directory below <c>./ordo-data</c>.</param>
    public BackingClusterCliOptions(string system) =>
        DataDirectoryOption = new("--data")
        {
            Description = $"Where it keeps what must not be lost. Default ./ordo-data/{system}.",
            HelpName = "DIR",
            DefaultValueFactory = _ => Path.Combine("ordo-data", system),
        };

    public Option<string> DataDirectoryOption { get; }

    /// <summary>How long one request to the cluster is tried.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    public Option<HostAndPort?> ExternalClusterOption { get; } =
        CliOptions.AddressOption(
            "--server",
            "A member of a running cluster that keeps it, instead of members of its own."
        );

    /// <summary>Uses the running cluster that is named, or starts a member of the system's own.</summary>
    /// <param name="directory">The member's directory below the system's; empty for a system with one member.</param>
    /// <exception cref="CommandException">The directory is in use or cannot be used, or a port is taken.</exception>
    public async Task<BackingCluster> ConnectOrStartEmbeddedAsync(
        ParseResult parseResult,
        CancellationToken cancellation,
        Action<OrdoMemberOptions>? configure = null,
        string directory = ""
    ) =>
        parseResult.GetValue(ExternalClusterOption) is { } member
            ? await BackingCluster.ConnectAsync(member, RequestTimeout, cancellation)
            : await BackingCluster.StartEmbeddedAsync(
                options =>
                {
                    options.DataDirectory = Path.GetFullPath(
                        Path.Combine(parseResult.GetRequiredValue(DataDirectoryOption), directory)
                    );
                    options.Timeout = RequestTimeout;
                    configure?.Invoke(options);
                },
                cancellation
            );
}
