using System.CommandLine;
using Ordo.Cli.Bench;
using Ordo.Cli.Clients;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Locks;

/// <summary>The three members on which the benchmark of locks runs.</summary>
internal sealed record LockCluster(TemporaryCluster Processes)
{
    public const int MemberCount = 3;

    public IReadOnlyList<BenchMember> Members => BenchMember.FromCluster(Processes);

    /// <summary>Adds the cluster's options to a command, and an action that runs on a new cluster.</summary>
    public static CliCommand AddOptionsAndAction(
        CliCommand command,
        Func<ParseResult, LockCluster, CancellationToken, Task> run
    )
    {
        var data = BenchCommand.CreateDataDirectoryOption();
        command.Add(data);
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), requireDisk: true);
                await using var processes = await TemporaryCluster.StartAsync(
                    Path.Combine(directory.Path, "ordo"),
                    MemberCount,
                    stop,
                    executable: BenchmarkCommands.OrdoExecutable
                );
                await run(parsed, new LockCluster(processes), stop);
            })
        );
        return command;
    }

    /// <summary>Creates a client that knows all members.</summary>
    public OrdoClient CreateClient() =>
        ClientFactory.CreateWithSessions(new([.. Members.Select(member => member.ApiAddress)]));
}
