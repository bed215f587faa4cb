using Ordo.Benchmarks.Registers;
using Ordo.Benchmarks.Topics;
using Ordo.Cli;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>The benchmark commands that this tool offers in addition to <c>ordo bench next</c>.</summary>
internal static class BenchmarkCommands
{
    public const string CommandLinePrefix = "dotnet run -c Release --project tools/Ordo.Benchmarks --";
    private const int MaxRestartBenchIdCount = 100_000_000;

    public static CliCommand CreateEmbeddedBenchCommand()
    {
        var command = new CliCommand(
            "embedded",
            "Measures an in-process member hosted by AddOrdoMember(), with one ID per call and no network.",
            $"{CommandLinePrefix} embedded --callers 1,64"
        );
        return BenchCommand.WithBenchmarkAction(command, defaultRounds: 1, async (_, options, json, stop) =>
        {
            using var directory = TemporaryDirectory.Create(options.DataDirectory, requireDisk: true);
            await using var workload = await EmbeddedMemberWorkload.StartAsync(directory.Path, stop);
            await BenchmarkComparison.MeasureAndPrintAsync(
                options,
                [new BenchmarkSeries("embedded", workload, idsPerRequest: 1)],
                json,
                stop
            );
        });
    }

    public static CliCommand CreateRegisterMemoryBenchCommand()
    {
        var command = new CliCommand(
            "register-memory",
            "Measures the memory that a member needs for one million numbers.",
            $"{CommandLinePrefix} register-memory"
        );
        command.SetAction(_ => RegisterMemoryBench.Run());
        return command;
    }

    public static CliCommand CreateTopicReadersBenchCommand()
    {
        var seconds = CliOptions.SecondsOption(
            "--seconds",
            "How long to publish messages for each measurement. Default 5.",
            1,
            600
        );
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            "readers",
            "Measures the delivery latency, replay throughput and fan-out of a topic.",
            $"{CommandLinePrefix} readers --seconds 5"
        )
        {
            seconds,
            data,
        };
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), requireDisk: true);
                await using var cluster = await TemporaryCluster.StartAsync(directory.Path, 3, stop);
                await TopicReadersBench.RunAsync(
                    BenchMember.FromCluster(cluster),
                    parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(5),
                    stop
                );
            })
        );
        return command;
    }

    public static CliCommand CreateRestartBenchCommand()
    {
        var ids = CliOptions.IntegerOption(
            "--ids",
            "The number of IDs to issue before the restarts. Default 1000000.",
            0,
            MaxRestartBenchIdCount
        );
        var (members, data) = (BenchCommand.CreateMemberCountOption(), BenchCommand.CreateDataDirectoryOption());
        var command = new CliCommand(
            "restart",
            "Issues IDs, and then measures each member's memory use and its restart time after SIGKILL.",
            $"{CommandLinePrefix} restart --ids 100000"
        )
        {
            ids,
            members,
            data,
        };
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                var result = await RestartBench.RunAsync(
                    (int)(parsed.GetValue(ids) ?? 1_000_000),
                    (int)(parsed.GetValue(members) ?? 3),
                    parsed.GetValue(data),
                    stop
                );
                Action<RestartBenchResult> write = parsed.WantsJson ? RestartBench.WriteJson : RestartBench.WriteText;
                write(result);
            })
        );
        return command;
    }

    public static CliCommand CreateMembershipChangeBenchCommand()
    {
        var callers = CliOptions.IntegerOption("--callers", "The number of concurrent callers. Default 32.", 1, 10_000);
        var mebibytes = CliOptions.IntegerOption(
            "--mebibytes",
            "The amount of topic data, in MiB, that a replaced member must receive. Default 480.",
            1,
            900
        );
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            "members",
            "Replaces the disk of each member and restarts each, under load.",
            $"{CommandLinePrefix} members --callers 32"
        )
        {
            callers,
            mebibytes,
            data,
        };
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parsed.GetValue(data), requireDisk: true);
                await MembershipChangeBench.RunAsync(
                    directory.Path,
                    (int)(parsed.GetValue(callers) ?? 32),
                    (int)(parsed.GetValue(mebibytes) ?? 480),
                    stop
                );
            })
        );
        return command;
    }
}
