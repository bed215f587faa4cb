using Ordo.Primitives;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>Tests the fast-mode stream with loss, delay, duplication and reordering in simulated time.</summary>
public sealed class ReliableStreamTests(ITestOutputHelper output)
{
    private static readonly TimeSpan SimulationTimeout = TimeSpan.FromMinutes(10);

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(0, 20, 0)]
    [InlineData(5, 20, 5)]
    [InlineData(20, 0, 0)]
    [InlineData(20, 20, 0)]
    [InlineData(20, 100, 20)]
    [InlineData(50, 100, 20)]
    public void Delivers_all_bytes_despite_loss_delay_and_reordering(int lossPercent, int roundTripMs, int jitterMs)
    {
        var path = new NetworkConditions(
            TimeSpan.FromMilliseconds(roundTripMs / 2.0) + TimeSpan.FromMicroseconds(20),
            lossPercent / 100.0,
            TimeSpan.FromMilliseconds(jitterMs),
            DuplicateProbability: lossPercent / 100.0
        );
        var stream = new ReliableStreamSimulation(20_000_000, path, seed: 7);
        var elapsed = stream.RunUntilDoneOrTimeout(default, SimulationTimeout) - default(Instant);
        output.WriteLine(
            $"{stream.StreamLength / elapsed.TotalMicroseconds:0.0} MB/s, {stream.Sender.RetransmittedBytes} sent again, rate {stream.Sender.CongestionControl.BottleneckBandwidth:0.0}, min rtt {stream.Sender.CongestionControl.MinRttUs}"
        );
        Assert.True(stream.AreAllBytesAcknowledged);
        Assert.True(stream.HasReceivedAllBytes);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(5)]
    [Tier(TestTier.Integration)]
    public void Recovers_from_an_outage_that_drops_all_packets_in_flight(int rate)
    {
        var path = new NetworkConditions(
            TimeSpan.FromMilliseconds(50),
            BottleneckBytesPerMicrosecond: rate,
            MaxQueuedBytes: rate * 100_000
        )
        {
            Outages = [(new Instant(2_000_000), new Instant(3_000_000))],
        };
        var stream = new ReliableStreamSimulation(rate * 4_000_000L, path, seed: 3);
        var (now, steps) = (default(Instant), 0);
        for (stream.Step(now); !stream.AreAllBytesAcknowledged && steps < 5_000_000; steps++)
        {
            now = Instant.Max(now + TimeSpan.FromMicroseconds(1), stream.NextEventTime);
            stream.Step(now);
        }

        output.WriteLine($"{now} in {steps} steps");
        Assert.True(stream.HasReceivedAllBytes);
        Assert.InRange(now.Microseconds, 0, 12_000_000);
    }

    /// <summary>
    /// On a very fast link, the sender can use up its packet window before its loss detection timer fires. No packet is
    /// then in flight to trigger another acknowledgment. The transfer must still complete.
    /// </summary>
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Does_not_stall_when_the_link_outpaces_loss_detection(int seed)
    {
        var path = new NetworkConditions(
            TimeSpan.FromMilliseconds(1),
            LossProbability: 0.01,
            BottleneckBytesPerMicrosecond: 1_000,
            MaxQueuedBytes: 4 << 20
        )
        {
            DelaySpike = (0.005, TimeSpan.FromMilliseconds(0.75)),
        };
        var stream = new ReliableStreamSimulation(100_000_000, path, (ulong)seed);
        var elapsed = stream.RunUntilDoneOrTimeout(default, SimulationTimeout) - default(Instant);
        output.WriteLine(
            $"{elapsed.TotalMilliseconds} ms, {stream.StepCount} steps, {stream.Sender.RetransmittedBytes} sent again"
        );
        Assert.True(stream.HasReceivedAllBytes);
        Assert.InRange(elapsed.TotalMilliseconds, 50, 300);
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(10_000)]
    public void Slow_pacing_does_not_busy_wait(int bytesPerSecond)
    {
        var path = new NetworkConditions(
            TimeSpan.FromMilliseconds(1),
            LossProbability: 0.01,
            BottleneckBytesPerMicrosecond: bytesPerSecond / 1e6,
            MaxQueuedBytes: 20_000
        );
        var stream = new ReliableStreamSimulation(200_000, path, seed: 3);
        stream.RunUntilDoneOrTimeout(default, SimulationTimeout);
        Assert.True(stream.HasReceivedAllBytes);
        Assert.InRange(stream.StepCount, 1, 2_000);
    }

    /// <summary>The sender must keep probing during the outage, whether or not it has pending data.</summary>
    [Theory]
    [InlineData(1_163, 20_000_000)]
    [InlineData(1_383, 20_000_000)]
    [InlineData(8_883, 20_000_000)]
    [InlineData(1_383, 3_000)]
    [InlineData(1_383, 0)]
    [Tier(TestTier.Integration)]
    public void Resumes_after_an_outage_of_several_hours(int maxPayloadSize, int pendingBytes)
    {
        var outageDuration = TimeSpan.FromHours(3);
        var outageStart = new Instant(100_000);
        var path = new NetworkConditions(
            TimeSpan.FromMilliseconds(1),
            BottleneckBytesPerMicrosecond: 100,
            MaxQueuedBytes: 1_000_000
        )
        {
            Outages = [(outageStart, outageStart + outageDuration)],
        };
        var stream = new ReliableStreamSimulation(40_000_000, path, seed: 9, maxPayloadSize: maxPayloadSize);
        stream.Sender.SetBufferedEndOffset(5_000_000);
        var now = stream.RunUntil(default, outageStart);
        Assert.Equal(5_000_000, stream.Sender.AckedContiguousOffset);
        stream.Sender.SetBufferedEndOffset(5_000_000 + pendingBytes);
        now = stream.RunUntil(now, outageStart + outageDuration);
        Assert.Equal(5_000_000, stream.Sender.AckedContiguousOffset);
        stream.Sender.SetBufferedEndOffset(stream.StreamLength);
        now = stream.RunUntilDoneOrTimeout(now, TimeSpan.FromSeconds(10));
        output.WriteLine($"{now}, {stream.StepCount} steps, {stream.Sender.SentPacketCount} packets");
        Assert.True(stream.HasReceivedAllBytes);
        Assert.InRange(stream.StepCount, 1, 500_000);
    }

    [Theory]
    [InlineData(0, 20)]
    [InlineData(1, 20)]
    [InlineData(5, 20)]
    [InlineData(20, 20)]
    [InlineData(0, 100)]
    [InlineData(5, 100)]
    [InlineData(20, 100)]
    [Tier(TestTier.Integration)]
    public void Utilizes_a_bottleneck_link_despite_packet_loss(int lossPercent, int roundTripMs)
    {
        const double Rate = 10;
        var path = new NetworkConditions(
            TimeSpan.FromMilliseconds(roundTripMs / 2.0),
            lossPercent / 100.0,
            BottleneckBytesPerMicrosecond: Rate,
            MaxQueuedBytes: (long)(Rate * roundTripMs * 1000)
        );
        var stream = new ReliableStreamSimulation(50_000_000, path, seed: 11);
        var elapsed = stream.RunUntilDoneOrTimeout(default, SimulationTimeout) - default(Instant);
        var utilization = stream.StreamLength / elapsed.TotalMicroseconds / Rate / (1 - (lossPercent / 100.0));
        output.WriteLine($"{utilization:0.00} of the link, {stream.Sender.RetransmittedBytes} sent again");
        Assert.True(stream.HasReceivedAllBytes);
        Assert.InRange(utilization, 0.7, 1);
    }

    /// <summary>
    /// Jain's fairness index is 1 for equal shares, and 1/n if one of n streams gets all the bandwidth.
    /// </summary>
    [Theory]
    [InlineData(20, 1)]
    [InlineData(20, 0.5)]
    [InlineData(100, 1)]
    [Tier(TestTier.Integration)]
    public void Streams_share_a_bottleneck_link_fairly(int roundTripMs, double queueToBdpRatio)
    {
        const double Rate = 10;
        var path = new NetworkConditions(
            TimeSpan.FromMilliseconds(roundTripMs / 2.0),
            BottleneckBytesPerMicrosecond: Rate,
            MaxQueuedBytes: (long)(Rate * roundTripMs * 1000 * queueToBdpRatio)
        );
        var sharedLink = new SimulatedNetworkLink(path, new SeededRandom(5), isBottleneck: true);
        var oneSecond = TimeSpan.FromSeconds(1);
        ReliableStreamSimulation[] streams =
        [
            new(400_000_000, path, seed: 1, sharedLink),
            new(400_000_000, path, seed: 2, sharedLink, default(Instant) + (2 * oneSecond)),
        ];
        StepSimulationsTogether(streams, default, 22 * oneSecond);
        var initialOffsets = Array.ConvertAll(streams, stream => stream.Sender.AckedContiguousOffset);
        StepSimulationsTogether(streams, default(Instant) + (22 * oneSecond), 10 * oneSecond);
        var shares = streams
            .Select((stream, i) => (stream.Sender.AckedContiguousOffset - initialOffsets[i]) / 10e6 / Rate)
            .ToList();
        var fairnessIndex = shares.Sum() * shares.Sum() / (shares.Count * shares.Sum(share => share * share));
        output.WriteLine(
            $"shares {string.Join(", ", shares.Select(share => $"{share:0.00}"))}, Jain's index {fairnessIndex:0.000}"
        );
        Assert.InRange(fairnessIndex, 0.85, 1);
        Assert.InRange(shares.Sum(), 0.8, 1);
    }

    private static void StepSimulationsTogether(ReliableStreamSimulation[] streams, Instant now, TimeSpan duration)
    {
        for (
            var end = now + duration;
            now < end;
            now = Instant.Max(
                    now + TimeSpan.FromMicroseconds(1),
                    new Instant(streams.Min(stream => stream.NextEventTime.Microseconds))
                )
        )
        {
            foreach (var stream in streams.Where(stream => stream.StartTime <= now))
            {
                stream.Step(now);
            }
        }
    }
}
