using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Measures memory, pauses and restarts while a full topic keeps replacing its oldest messages.</summary>
internal sealed record TopicCapacityBench(long TopicBytes, int MessageBytes, int Turnovers, long BytesPerSecond)
{
    public const string CommandName = "topic-capacity";

    private const int PublisherCount = 4;
    private const int BatchBytes = 32_000;

    public static CliCommand CreateCommand()
    {
        var size = CliOptions.IntegerOption("--mebibytes", "The size of the topic. Default 256.", 4, 8192);
        var message = CliOptions.IntegerOption(
            "--message-bytes",
            "The size of a message. Default 1000.",
            32,
            1_000_000
        );
        var turnovers = CliOptions.IntegerOption(
            "--turnovers",
            "How often all messages are replaced. Default 3.",
            1,
            100
        );
        var rate = CliOptions.IntegerOption("--rate", "MiB per second once the topic is full. Default 20.", 1, 10_000);
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            CommandName,
            "Fills a topic and keeps publishing. Measures idle and peak memory, the longest request, and the "
                + "restart time after SIGKILL.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --mebibytes 2048 --turnovers 1"
        )
        {
            size,
            message,
            turnovers,
            rate,
            data,
        };
        command.SetAction(parsed =>
        {
            var bench = new TopicCapacityBench(
                (parsed.GetValue(size) ?? 256) * CapacityCluster.Mebibyte,
                (int)(parsed.GetValue(message) ?? 1000),
                (int)(parsed.GetValue(turnovers) ?? 3),
                (parsed.GetValue(rate) ?? 20) * CapacityCluster.Mebibyte
            );
            return BenchCommand.RunUntilDoneOrInterruptedAsync(stop => bench.RunAsync(parsed.GetValue(data), stop));
        });
        return command;
    }

    private async Task RunAsync(string? dataDirectory, CancellationToken stop)
    {
        using var directory = TemporaryDirectory.Create(dataDirectory, requireDisk: true);
        await using var cluster = await CapacityCluster.StartAsync(directory.Path, members: 3, etcd: null, stop);
        await cluster.ReportIdleMemoryAsync(stop);

        var topic = cluster.Client.GetTopic("capacity");
        await topic.CreateAsync(new TopicOptions { Retention = new TopicRetention { MaxBytes = TopicBytes } }, stop);
        await PublishAsync("Filling", topic, TopicBytes, double.PositiveInfinity, stop);
        await PauseProbe.ReportPausesAsync(
            cluster,
            () => PublishAsync("Replacing", topic, Turnovers * TopicBytes, BytesPerSecond, stop),
            stop
        );
        var info = await topic.GetAsync(cancellationToken: stop);
        Console.Out.WriteLine($"The topic holds {(double)info!.Bytes / CapacityCluster.Mebibyte:F0} MiB.");
        cluster.ReportMemory();
        await cluster.ReportRestartsAsync(stop);
    }

    private Task PublishAsync(string name, ITopic topic, long bytes, double bytesPerSecond, CancellationToken stop)
    {
        var data = new byte[MessageBytes];
        Random.Shared.NextBytes(data);
        var batch = Enumerable.Repeat(new NewMessage(data), Math.Max(1, BatchBytes / MessageBytes)).ToList();
        var batchBytes = batch.Count * MessageBytes;
        var clock = Stopwatch.StartNew();
        return BulkLoad.RunAsync(name, bytes / batchBytes, PublisherCount, PublishBatchAsync, stop);

        async Task PublishBatchAsync(long number)
        {
            var wait = TimeSpan.FromSeconds(number * batchBytes / bytesPerSecond) - clock.Elapsed;
            if (wait > TimeSpan.Zero)
            {
                await Task.Delay(wait, stop);
            }

            await topic.PublishAsync(batch, cancellationToken: stop);
        }
    }
}
