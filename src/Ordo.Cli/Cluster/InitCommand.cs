using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.CommandLine;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Cluster;

/// <summary><c>ordo cluster init</c>: creates a cluster from members with empty data directories.</summary>
internal static class InitCommand
{
    /// <summary>Longer than for other commands, because the members may still be starting.</summary>
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(60);

    public static CliCommand Create()
    {
        var command = new CliCommand(
            "init",
            "Creates a new cluster. Run it once, when you first start the members. It waits for all of them, for "
                + $"{DefaultTimeout.TotalSeconds}s unless you set --timeout.",
            "ordo cluster init --server 10.0.0.1:7410",
            "ordo cluster init --server https://10.0.0.1:7410 --ca ca.pem --token-file admin.token"
        );
        command.SetAction(async parsed =>
        {
            var connection = parsed.GetConnection();
            var timeout = connection.Timeout ?? DefaultTimeout;
            using var client = ClientFactory.CreateForCommand(connection with { Timeout = timeout });
            var id = await client.Admin.InitializeClusterAsync(new ProgressPrinter(timeout));
            parsed.PrintResult($"initialized cluster {id}", new Proto.InitializeClusterResponse { Id = id.ToString() });
        });
        return command;
    }

    /// <summary>Unlike <see cref="Progress{T}"/>, it prints at once, so no report can follow the result.</summary>
    private sealed class ProgressPrinter(TimeSpan timeout) : IProgress<string>
    {
        public void Report(string value) =>
            StandardError.WriteLine($"waiting (up to {timeout.TotalSeconds}s in total): {value}");
    }
}
