using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Fills a topic, replaces its messages, and reads them from disk.</summary>
internal sealed record TopicCapacityBench(
    int Members,
    long TopicBytes,
    int MessageBytes,
    int Turnovers,
    double BytesPerSecond,
    TimeSpan RoundDuration
)
{
    public const string CommandName = "topic-capacity";

    private const long Mebibyte = CapacityCluster.Mebibyte;
    private const long ContainerBytes = 2048 * Mebibyte;
    private const int RoundCount = 3;

    private static readonly TimeSpan DiskSampleInterval = TimeSpan.FromMilliseconds(500);

    public static CliCommand CreateCommand()
    {
        var members = BenchCommand.CreateMemberCountOption();
        var size = CliOptions.IntegerOption("--mebibytes", "The size of the topic. Default 256.", 4, 102_400);
        var message = CliOptions.IntegerOption("--message-bytes", "A message's size. Default 1000.", 32, 1_000_000);
        var turnovers = CliOptions.IntegerOption("--turnovers", "How often to replace the data. Default 3.", 0, 100);
        var rate = CliOptions.IntegerOption("--rate", "The MiB to publish per second. Default unlimited.", 1, 10_000);
        var seconds = CliOptions.SecondsOption("--seconds", "The length of a round of numbering. Default 5.", 0.1, 600);
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            CommandName,
            "Fills a topic and keeps publishing. Measures the rate, disk size, restarts, cold reads, memory, and "
                + "the effect of a consumer on numbering.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --members 1 --mebibytes 10240 --turnovers 0"
        )
        {
            members,
            size,
            message,
            turnovers,
            rate,
            seconds,
            data,
        };
        command.SetAction(parsed =>
        {
            var bench = new TopicCapacityBench(
                (int)(parsed.GetValue(members) ?? 3),
                (parsed.GetValue(size) ?? 256) * Mebibyte,
                (int)(parsed.GetValue(message) ?? 1000),
                (int)(parsed.GetValue(turnovers) ?? 3),
                (parsed.GetValue(rate) ?? double.PositiveInfinity) * Mebibyte,
                parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(5)
            );
            return BenchCommand.RunUntilDoneOrInterruptedAsync(stop => bench.RunAsync(parsed.GetValue(data), stop));
        });
        return command;
    }

    private async Task RunAsync(string? dataDirectory, CancellationToken stop)
    {
        ReportHeader.Write([await ReportHeader.GetOrdoVersionAsync(BenchmarkCommands.OrdoExecutable)]);
        CapacityCluster.LimitHeapOfNewMembers(ContainerBytes);
        using var directory = TemporaryDirectory.Create(dataDirectory, requireDisk: true);
        await using var cluster = await CapacityCluster.StartAsync(directory.Path, Members, etcd: null, stop);
        await cluster.ReportIdleMemoryAsync(stop);
        var topic = cluster.Client.GetTopic("capacity");
        var retention = Turnovers > 0 ? new TopicRetention { MaxBytes = TopicBytes } : null;
        await topic.CreateAsync(new TopicOptions { Retention = retention }, stop);
        var load = new MessageLoad(topic, MessageBytes, stop);

        var whilePublishing = await cluster.CountElectionsAsync(() => ReportPublishingAsync(cluster, load, stop), stop);
        await cluster.ReportRestartsAsync(stop);
        var whileReading = await cluster.CountElectionsAsync(ReportReadsAsync, stop);
        Console.Out.WriteLine($"Elections: {whilePublishing} while publishing, {whileReading} while reading.");
        cluster.ReportPeakMemory(ContainerBytes);

        async Task ReportReadsAsync()
        {
            await ReportColdReadsAsync(cluster, topic, load, stop);
            await ReportNumberingAsync(cluster, topic, load, stop);
        }
    }

    private async Task ReportPublishingAsync(CapacityCluster cluster, MessageLoad load, CancellationToken stop)
    {
        var fillRate = await load.PublishAsync("Filling", TopicBytes, BytesPerSecond);
        Console.Out.WriteLine($"Fill: {FormatRate(fillRate)}.");
        foreach (var turnover in Enumerable.Range(1, Turnovers))
        {
            var publishing = load.PublishAsync("Replacing", TopicBytes, BytesPerSecond);
            List<long> sizes = [];
            do
            {
                await Task.WhenAny(publishing, Task.Delay(DiskSampleInterval, stop));
                sizes.Add(await cluster.GetDiskBytesAsync(".") / Mebibyte);
            } while (!publishing.IsCompleted);

            var rate = FormatRate(await publishing);
            Console.Out.WriteLine($"Turnover {turnover}: {rate}, {sizes.Min()} to {sizes.Max()} MiB on disk.");
        }
    }

    private async Task ReportColdReadsAsync(
        CapacityCluster cluster,
        ITopic topic,
        MessageLoad load,
        CancellationToken stop
    )
    {
        // The full read then pushes this message out of the member's own cache.
        var info = (await topic.GetAsync(cancellationToken: stop))!;
        var third = (info.LastOffset - info.FirstOffset) / 3;
        var time = (await ReadOneAsync(info.LastOffset - third)).Messages[0].PublishedAt;

        var (bytes, seconds) = await MeasureColdAsync(cluster, () => load.VerifyAllAsync());
        var (fileBytes, fileSeconds) = await MeasureColdAsync(cluster, () => cluster.ReadSnapshotFilesAsync(stop));
        Console.Out.WriteLine(
            $"All {bytes / MessageBytes:N0} retained messages are correct. Cold read: {bytes / Mebibyte} MiB at "
                + $"{FormatRate(bytes / seconds)}. Snapshot files: {fileBytes / Mebibyte} MiB at "
                + $"{FormatRate(fileBytes / fileSeconds)}."
        );

        var (_, byOffset) = await MeasureColdAsync(cluster, () => ReadOneAsync(info.FirstOffset + third));
        var (_, byTime) = await MeasureColdAsync(cluster, () => ReadOneAsync(TopicStart.Since(time)));
        Console.Out.WriteLine($"One cold message: {byOffset * 1000:F1} ms by offset, {byTime * 1000:F1} ms by time.");

        Task<TopicMessagePage> ReadOneAsync(TopicStart start) =>
            topic.ReadAsync(start, limit: 1, cancellationToken: stop);
    }

    private async Task ReportNumberingAsync(
        CapacityCluster cluster,
        ITopic topic,
        MessageLoad load,
        CancellationToken stop
    )
    {
        await using var client = cluster.CreateClient();
        var sequence = client.GetSequence("invoices");
        await sequence.CreateAsync(new SequenceOptions { Format = "INV-{id}" }, stop);
        var numbering = new KeyedLoad(sequence, isRegister: true, stop);
        await RunRoundAsync(hasConsumer: false); // This round warms up the client.
        List<(double Alone, double Shared, double Read)> rounds = [];
        while (rounds.Count < RoundCount)
        {
            var (aloneRate, _) = await RunRoundAsync(hasConsumer: false);
            var (sharedRate, readRate) = await RunRoundAsync(hasConsumer: true);
            rounds.Add((aloneRate, sharedRate, readRate));
        }

        var alone = BenchmarkComparison.Median(rounds.Select(round => round.Alone));
        var shared = BenchmarkComparison.Median(rounds.Select(round => round.Shared));
        var read = BenchmarkComparison.Median(rounds.Select(round => round.Read));
        Console.Out.WriteLine(
            $"Numbers per second: {alone:N0} alone, and {shared:N0} ({shared / alone:F2}) while a consumer reads "
                + $"{FormatRate(read)}."
        );

        async Task<(double Numbers, double Bytes)> RunRoundAsync(bool hasConsumer)
        {
            await cluster.EvictFromPageCacheAsync();
            var (clock, countBefore) = (Stopwatch.StartNew(), numbering.Count);
            var reading = ConsumeWhileAsync(() => hasConsumer && clock.Elapsed < RoundDuration);
            await numbering.RunWhileAsync(() => clock.Elapsed < RoundDuration);
            var seconds = clock.Elapsed.TotalSeconds;
            return ((numbering.Count - countBefore) / seconds, await reading / seconds);
        }

        async Task<long> ConsumeWhileAsync(Func<bool> condition)
        {
            long bytes = 0;
            while (condition())
            {
                // Each new consumer starts with the oldest message.
                var consumer = topic.GetConsumer($"{Guid.NewGuid()}");
                bytes += await load.VerifyWhileAsync(consumer.ConsumeAsync, condition);
            }

            return bytes;
        }
    }

    private static async Task<(T Result, double Seconds)> MeasureColdAsync<T>(
        CapacityCluster cluster,
        Func<Task<T>> read
    )
    {
        await cluster.EvictFromPageCacheAsync();
        var clock = Stopwatch.StartNew();
        return (await read(), clock.Elapsed.TotalSeconds);
    }

    private static string FormatRate(double bytesPerSecond) => $"{bytesPerSecond / Mebibyte:F1} MiB/s";
}
