using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Relay;

namespace Ordo.Transfer.Benchmarks;

/// <summary>Runs the file transfer benchmarks, and prints the results as Markdown.</summary>
/// <param name="folder">The directory for temporary files.</param>
/// <param name="output">Receives the results.</param>
/// <param name="stop">Stops all transfers and causes an <see cref="OperationCanceledException"/>.</param>
internal sealed class TransferBenchmark(string folder, TextWriter output, CancellationToken stop)
{
    private const double Million = 1e6;

    /// <summary>The Ethernet MTU minus the IPv4 and UDP headers.</summary>
    private const int EthernetDatagramSize = 1_472;

    /// <summary>
    /// Stop-and-wait needs one round trip per kilobyte, so the benchmark measures it with a smaller file.
    /// </summary>
    private const int StopAndWaitFileSize = 20_000_000;

    /// <summary>
    /// How often each measurement runs. The benchmark reports the fastest round, because background load can only slow
    /// a round down.
    /// </summary>
    private const int RoundCount = 3;

    /// <summary>
    /// The time limit for fast mode, the sliding window protocol. It allows the whole file to arrive on every simulated
    /// network.
    /// </summary>
    private static readonly TimeSpan FastModeTimeLimit = TimeSpan.FromMinutes(2);

    private static readonly double[] LossRates = [0, 0.01, 0.05, 0.2];
    private static readonly int[] RoundTripTimesMs = [0, 20, 100];

    /// <summary>Compares loopback throughput with raw UDP at the same datagram sizes.</summary>
    /// <param name="size">The file size in bytes.</param>
    public void MeasureLoopback(long size)
    {
        var file = CreateRandomFile("loopback", size);
        var key = new PreSharedKey(RandomNumberGenerator.GetBytes(32));
        WriteTableRow("over the loopback", "datagram", "MB/s", "of raw UDP", "of batched raw UDP");
        WriteTableRow("---", "---:", "---:", "---:", "---:");
        foreach (var datagramSize in (int[])[EthernetDatagramSize, 8_952, Udp.UdpSocket.MaxDatagramSize])
        {
            var plain = RawUdpBaseline.MeasureThroughput(datagramSize, isBatched: false);
            var batched = RawUdpBaseline.MeasureThroughput(datagramSize, isBatched: true);
            WriteTableRow("raw UDP", FormatNumber(datagramSize), FormatMegabytesPerSecond(plain), "1.00", "");
            WriteTableRow(
                "raw UDP, batched",
                FormatNumber(datagramSize),
                FormatMegabytesPerSecond(batched),
                "",
                "1.00"
            );
            foreach (var (name, secret) in ((string, PreSharedKey?)[])[("fast", null), ("fast, with a key", key)])
            {
                using var transfer = new InProcessTransfer(
                    CreateFolder("there"),
                    key: secret,
                    datagramSize: datagramSize
                );
                var rate = MeasureBestRate(transfer, file);
                WriteTableRow(
                    name,
                    FormatNumber(datagramSize),
                    FormatMegabytesPerSecond(rate),
                    FormatRatio(rate / plain),
                    FormatRatio(rate / batched)
                );
            }
        }

        using var stopAndWait = new InProcessTransfer(CreateFolder("there"), isStopAndWait: true);
        WriteTableRow(
            "stop-and-wait",
            "1024",
            FormatMegabytesPerSecond(MeasureBestRate(stopAndWait, CreateRandomFile("small", StopAndWaitFileSize))),
            "",
            ""
        );
    }

    /// <summary>Measures throughput on networks that drop, delay and reorder datagrams.</summary>
    /// <param name="size">The file size in bytes.</param>
    /// <param name="timeLimit">
    /// The time limit for stop-and-wait and TFTP. Their rate is computed from the bytes transferred by then.
    /// </param>
    /// <param name="includeTftp">Whether to measure tftp-hpa as well.</param>
    public IReadOnlyList<NetworkBenchmarkResult> MeasureSimulatedNetworks(
        long size,
        TimeSpan timeLimit,
        bool includeTftp
    )
    {
        var results = new List<NetworkBenchmarkResult>();
        var file = CreateRandomFile("network", size);
        output.WriteLine();
        WriteTableRow(
            "loss",
            "round trip ms",
            "fast MB/s",
            "complete",
            "classic kB/s",
            "complete",
            "tftp kB/s",
            "complete",
            "fast / tftp"
        );
        WriteTableRow("---:", "---:", "---:", "---", "---:", "---", "---:", "---", "---:");

        // Warm up first. Until the JIT compiler has optimized the code, a 50 MB transfer takes twice as long.
        _ = MeasureBestFastModeTransfer(file, CreateRelayOptionsFactory(loss: 0, roundTripMs: 0));
        foreach (var loss in LossRates)
        {
            foreach (var roundTripMs in RoundTripTimesMs)
            {
                results.Add(MeasureSimulatedNetwork(file, timeLimit, includeTftp, loss, roundTripMs));
            }
        }

        return results;
    }

    /// <summary>Measures how fairly two concurrent transfers share a bottleneck link.</summary>
    public void MeasureFairness()
    {
        const long Rate = 20_000_000;
        var files = new[] { CreateRandomFile("first", 400_000_000), CreateRandomFile("second", 400_000_000) };
        using var transfer = new InProcessTransfer(CreateFolder("there"));
        using var relay = new RelayThread(
            new RelayOptions(AnyLoopbackEndPoint, transfer.ServerEndPoint)
            {
                RateLimitBytesPerSecond = Rate,
                OneWayDelay = TimeSpan.FromMilliseconds(10),
                MaxQueueDelay = TimeSpan.FromMilliseconds(20),
            }
        );
        var measurements = new TransferMeasurement[files.Length];
        var threads = files
            .Select(
                (file, i) =>
                    new Thread(() =>
                        measurements[i] = transfer.MeasureFileTransfer(
                            file,
                            relay.LocalEndPoint,
                            TimeSpan.FromSeconds(20),
                            stop
                        )
                    )
            )
            .ToList();
        threads.ForEach(thread => thread.Start());
        threads.ForEach(thread => thread.Join());
        stop.ThrowIfCancellationRequested();
        var rates = measurements.Select(measurement => measurement.BytesPerSecond).ToList();
        var fairnessIndex = rates.Sum() * rates.Sum() / (rates.Count * rates.Sum(rate => rate * rate));
        output.WriteLine();
        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"two transfers sharing {Rate / Million:0} MB/s, round trip 20 ms, 20 s: {rates[0] / Million:0.0} and {rates[1] / Million:0.0} MB/s, Jain's index {fairnessIndex:0.000}"
            )
        );
    }

    private static IPEndPoint AnyLoopbackEndPoint => new(IPAddress.Loopback, 0);

    private NetworkBenchmarkResult MeasureSimulatedNetwork(
        string file,
        TimeSpan timeLimit,
        bool includeTftp,
        double loss,
        int roundTripMs
    )
    {
        var createRelayOptions = CreateRelayOptionsFactory(loss, roundTripMs);
        var fast = MeasureBestFastModeTransfer(file, createRelayOptions);
        var stopAndWait = MeasureThroughRelayAndDispose(
            createRelayOptions,
            new InProcessTransfer(CreateFolder("there"), isStopAndWait: true),
            file,
            timeLimit
        );
        TransferMeasurement? tftp = includeTftp
            ? MeasureThroughRelayAndDispose(createRelayOptions, new TftpTransfer(CreateFolder("tftp")), file, timeLimit)
            : null;
        WriteTableRow(
            string.Create(CultureInfo.InvariantCulture, $"{loss * 100:0} %"),
            FormatNumber(roundTripMs),
            FormatMegabytesPerSecond(fast.BytesPerSecond),
            FormatIsCompleteAsYesNo(fast),
            FormatKilobytesPerSecond(stopAndWait.BytesPerSecond),
            FormatIsCompleteAsYesNo(stopAndWait),
            tftp is { } rateResult ? FormatKilobytesPerSecond(rateResult.BytesPerSecond) : "",
            tftp is { } completionResult ? FormatIsCompleteAsYesNo(completionResult) : "",
            tftp is { TransferredBytes: > 0 } ratioResult
                ? string.Create(CultureInfo.InvariantCulture, $"{fast.BytesPerSecond / ratioResult.BytesPerSecond:0}")
                : ""
        );
        return new NetworkBenchmarkResult((int)(loss * 100), roundTripMs, fast, stopAndWait, tftp);
    }

    private static Func<IPEndPoint, RelayOptions> CreateRelayOptionsFactory(double loss, int roundTripMs) =>
        server => new RelayOptions(AnyLoopbackEndPoint, server)
        {
            LossProbability = loss,
            ReorderProbability = loss / 2,
            OneWayDelay = TimeSpan.FromMilliseconds(roundTripMs / 2.0),
        };

    /// <summary>
    /// Transfers the file several times, and returns the fastest result. The result reports an intact file only if the
    /// file arrived intact every time.
    /// </summary>
    private TransferMeasurement MeasureBestFastModeTransfer(
        string file,
        Func<IPEndPoint, RelayOptions> createRelayOptions
    )
    {
        var rounds = Enumerable
            .Range(0, RoundCount)
            .Select(_ =>
                MeasureThroughRelayAndDispose(
                    createRelayOptions,
                    new InProcessTransfer(CreateFolder("there")),
                    file,
                    FastModeTimeLimit
                )
            )
            .ToList();
        return rounds.MaxBy(round => round.BytesPerSecond) with
        {
            IsFileCompleteAndIntact = rounds.TrueForAll(round => round.IsFileCompleteAndIntact),
        };
    }

    private TransferMeasurement MeasureThroughRelayAndDispose(
        Func<IPEndPoint, RelayOptions> createRelayOptions,
        ITransferUnderTest transfer,
        string file,
        TimeSpan timeLimit
    )
    {
        using (transfer)
        {
            using var relay = new RelayThread(createRelayOptions(transfer.ServerEndPoint));
            var measurement = transfer.MeasureFileTransfer(file, relay.LocalEndPoint, timeLimit, stop);
            stop.ThrowIfCancellationRequested();
            return measurement;
        }
    }

    private double MeasureBestRate(InProcessTransfer transfer, string file)
    {
        var best = 0.0;
        for (var round = 0; round < RoundCount; round++)
        {
            var measurement = transfer.MeasureFileTransfer(
                file,
                transfer.ServerEndPoint,
                TimeSpan.FromMinutes(5),
                stop
            );
            stop.ThrowIfCancellationRequested();
            if (!measurement.IsFileCompleteAndIntact)
            {
                throw new InvalidDataException("The received file is incomplete or differs from the original.");
            }

            best = Math.Max(best, measurement.BytesPerSecond);
        }

        return best;
    }

    private string CreateFolder(string name) => Directory.CreateDirectory(Path.Combine(folder, name)).FullName;

    private string CreateRandomFile(string name, long size)
    {
        var path = Path.Combine(CreateFolder("here"), name);
        using var file = File.Create(path);
        var chunk = RandomNumberGenerator.GetBytes(1 << 20);
        for (var remaining = size; remaining > 0; remaining -= chunk.Length)
        {
            stop.ThrowIfCancellationRequested();
            file.Write(chunk, 0, (int)Math.Min(remaining, chunk.Length));
        }

        return path;
    }

    private void WriteTableRow(params string[] cells)
    {
        output.WriteLine($"| {string.Join(" | ", cells)} |");
        output.Flush();
    }

    private static string FormatNumber(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static string FormatMegabytesPerSecond(double rate) =>
        (rate / Million).ToString(rate >= 10 * Million ? "0" : "0.00", CultureInfo.InvariantCulture);

    private static string FormatKilobytesPerSecond(double rate) =>
        (rate / 1000).ToString("0.0", CultureInfo.InvariantCulture);

    private static string FormatRatio(double ratio) => ratio.ToString("0.00", CultureInfo.InvariantCulture);

    private static string FormatIsCompleteAsYesNo(TransferMeasurement measurement) =>
        measurement.IsFileCompleteAndIntact ? "yes" : "no";
}
