using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using System.Text;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Exports the lag and the dead letters of the consumers that have the most of them.</summary>
/// <remarks>The event loop copies the consumers, and the thread of a listener ranks them.</remarks>
internal sealed class ConsumerMetrics
{
    public const string NamePrefix = "ordo.consumer.";

    /// <summary>Each metric has only this many time series, however many consumers there are.</summary>
    internal const int MaxSeries = 50;

    private const int MinIntervalMs = 1000;

    /// <summary>A pause is this many times as long as the work before it, so a slow disk only delays samples.</summary>
    private const int PauseFactor = 10;

    private static readonly TimeSpan TimePerStep = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan MaxUpdateDelay = TimeSpan.FromSeconds(15);

    private volatile Sample? _sample;
    private Sample? _partialSample;
    private Instant _nextUpdateAt = Instant.DistantPast;

    /// <param name="isRunning">Whether the member is running. A stopped member reports no values.</param>
    public ConsumerMetrics(Meter meter, Func<bool> isRunning)
    {
        AddGauge("lag", "Messages that a consumer has not acknowledged.", (consumer, _) => consumer.Lag);
        AddGauge(
            "lag.age",
            "The age of the oldest retained message that a consumer has not acknowledged, in seconds.",
            (consumer, nowMs) => consumer.GetLagAgeMs(nowMs) / 1000,
            unit: "s"
        );
        AddGauge("trimmed", "Messages that were trimmed before a consumer acknowledged them.", (consumer, _) =>
            consumer.TrimmedCount
        );
        AddGauge("dead_letters", "A consumer's dead letters whose replay has not finished.", (consumer, _) =>
            consumer.DeadLetterCount
        );

        void AddGauge(
            string name,
            string description,
            Func<ConsumerDescription, long, long> getValue,
            string? unit = null
        ) =>
            meter.CreateObservableGauge(
                NamePrefix + name,
                () => isRunning() ? Measure(getValue) : [],
                unit,
                description
            );
    }

    /// <summary>Only the event loop may call this method.</summary>
    public void UpdateIfDue(IStateView state, bool isCaughtUp, StepTime time, TimeProvider clock)
    {
        if (time.Now < _nextUpdateAt)
        {
            return;
        }

        // A member that is replaying its log would report lag that the consumers no longer have. A busy
        // member is often briefly behind, though, and gaps in its series would restart the timers of alerts.
        if (!isCaughtUp)
        {
            if (time.Now - _nextUpdateAt >= MaxUpdateDelay)
            {
                (_sample, _partialSample) = (null, null);
            }

            return;
        }

        try
        {
            var pause = ContinueSample(state, time.WallClockUnixMs, clock);
            _nextUpdateAt = time.Now + pause;
        }
        catch (HistoryReadException)
        {
            // The consumer's next fetch or the scrub starts the repair.
            (_sample, _partialSample) = (null, null);
            _nextUpdateAt = time.Now + MaxUpdateDelay;
        }
    }

    /// <summary>Returns a label that stands for a name on all members, but does not reveal the name.</summary>
    /// <remarks>The topic's ID serves as the key, because only readers of the topic know it.</remarks>
    public string GetPseudonym(string topic, string name)
    {
        var key = _sample?.TopicIds[topic].Select(BitConverter.GetBytes).FirstOrDefault()
            ?? RandomNumberGenerator.GetBytes(sizeof(ulong));
        return $"#{Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(name)), 0, 6)}";
    }

    /// <summary>Describes consumers for a short time only, because each one may read the disk.</summary>
    /// <returns>The pause before the next call.</returns>
    private TimeSpan ContinueSample(IStateView state, long wallClockMs, TimeProvider clock)
    {
        var startedAt = clock.GetTimestamp();
        var sample = _partialSample ??= new Sample([], wallClockMs);
        var last = sample.Consumers.LastOrDefault();
        foreach (var consumer in state.Consumers.EnumerateAll(last?.TopicName ?? "", last?.Name ?? ""))
        {
            sample.Consumers.Add(consumer);
            var elapsed = clock.GetElapsedTime(startedAt);
            if (elapsed >= TimePerStep)
            {
                return elapsed * PauseFactor;
            }
        }

        (_sample, _partialSample) = (sample, null);

        // Waiting a millisecond for each record keeps the cost small in a cluster with thousands of them.
        var recordCount = Math.Max(sample.Consumers.Count, state.Topics.Count);
        return TimeSpan.FromMilliseconds(Math.Max(MinIntervalMs, recordCount));
    }

    private IEnumerable<Measurement<long>> Measure(Func<ConsumerDescription, long, long> getValue)
    {
        if (_sample is not { } sample)
        {
            return [];
        }

        // An overflow series keeps the last value that it receives. That must be the highest, so that alerts fire.
        return sample
            .Consumers.OrderBy(consumer => getValue(consumer, sample.WallClockMs))
            .TakeLast(MaxSeries)
            .Select(consumer => new Measurement<long>(
                getValue(consumer, sample.WallClockMs),
                new TagList { { "topic", consumer.TopicName }, { "consumer", consumer.Name } }
            ));
    }

    private sealed record Sample(List<ConsumerDescription> Consumers, long WallClockMs)
    {
        public ILookup<string, ulong> TopicIds =>
            field ??= Consumers.ToLookup(consumer => consumer.TopicName, consumer => consumer.TopicId);
    }
}
