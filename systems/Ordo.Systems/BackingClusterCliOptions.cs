using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Systems;

/// <summary>The command-line options that select a system's <see cref="BackingCluster"/>.</summary>
public sealed class BackingClusterCliOptions
{
    /// <param name="system">
    /// The name of the reference system, which is also its default directory below <c>./ordo-data</c>.
    /// </param>
    public BackingClusterCliOptions(string system) =>
        DataDirectoryOption = new("--data")
        {
            Description = $"The data directory. Default ./ordo-data/{system}.",
            HelpName = "DIR",
            DefaultValueFactory = _ => Path.Combine("ordo-data", system),
        };

    public Option<string> DataDirectoryOption { get; }

    /// <summary>The timeout of one request to the cluster, including retries.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    public Option<HostAndPort?> ExternalClusterOption { get; } =
        CliOptions.AddressOption(
            "--server",
            "Store the data in the running Ordo cluster at this address. Without this option, the servers run their "
                + "own embedded Ordo cluster."
        );

    /// <summary>
    /// Connects to the cluster whose addresses the user passed to <c>--server</c>. If that option is not given, starts
    /// an embedded member instead.
    /// </summary>
    /// <param name="directory">
    /// The member's subdirectory of the system's data directory. It is empty for a system with one member.
    /// </param>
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
