using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http;
using Ordo.StateMachine;

namespace Ordo.Server.WebConsole;

/// <summary>
/// The last hour as this member saw it, for the charts of its page: a sample each ten seconds, kept in memory.
/// </summary>
/// <remarks>It listens to the member's meter, as any program could.</remarks>
internal sealed class LastHour : IDisposable
{
    private const int Kept = 360;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time;
    private readonly MeterListener _listener = new();
    private readonly ITimer _timer;
    private readonly LatencyCounts _latencies = new();
    private readonly Lock _lock = new();
    private readonly Queue<Sample> _samples = new(Kept);
    private readonly Dictionary<string, long> _now = new()
    {
        [Ids] = 0,
        [Messages] = 0,
        [Leader] = 0,
    };
    private (long At, long Ids, long Messages) _before;

    private const string Ids = "ordo.ids";
    private const string Messages = "ordo.messages";
    private const string Leader = "ordo.leader";
    private const string Duration = "ordo.request.duration";

    public LastHour(Meter member, TimeProvider time)
    {
        _time = time;
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter == member && (_now.ContainsKey(instrument.Name) || instrument.Name == Duration))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<double>((_, seconds, _, _) => _latencies.Add(seconds));
        _listener.SetMeasurementEventCallback<long>((instrument, value, _, _) => _now[instrument.Name] = value);
        _listener.Start();
        _before.At = time.GetTimestamp();
        _timer = time.CreateTimer(_ => Take(), null, Interval, Interval);
    }

    /// <summary>
    /// What happened within ten seconds, a second; and the times in milliseconds, null when nobody asked for anything.
    /// </summary>
    /// <param name="Leader">Who led at their end; 0 for nobody.</param>
    private sealed record Sample(double Ids, double Messages, double? P50Ms, double? P99Ms, int Leader);

    /// <summary>The page reads it, and nobody else: it may change with the page.</summary>
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/status.json", AnswerAsync).NeedsRight(Right.None);

    public void Dispose()
    {
        _timer.Dispose();
        _listener.Dispose();
    }

    private void Take()
    {
        lock (_lock)
        {
            (_now[Ids], _now[Messages], _now[Leader]) = (_before.Ids, _before.Messages, 0); // A member that takes no part tells none of them.
            _listener.RecordObservableInstruments();
            var (at, seconds) = (_time.GetTimestamp(), _time.GetElapsedTime(_before.At).TotalSeconds);
            var latency = _latencies.Take();
            if (_samples.Count == Kept)
            {
                _samples.Dequeue();
            }

            _samples.Enqueue(
                new Sample(
                    Since(_now[Ids], _before.Ids) / seconds,
                    Since(_now[Messages], _before.Messages) / seconds,
                    latency?.P50Ms,
                    latency?.P99Ms,
                    (int)_now[Leader]
                )
            );
            _before = (at, _now[Ids], _now[Messages]);
        }
    }

    /// <summary>A member that begins anew in its process counts from 0 again.</summary>
    private static double Since(double now, double before) => now < before ? now : now - before;

    internal Task AnswerAsync(HttpContext context)
    {
        List<Sample> samples;
        lock (_lock)
        {
            samples = [.. _samples];
        }

        Json.Write(context.Response, writer =>
        {
            writer.WriteNumber("everyMs", Interval.TotalMilliseconds);
            Write("ids", sample => sample.Ids);
            Write("messages", sample => sample.Messages);
            Write("p50Ms", sample => sample.P50Ms);
            Write("p99Ms", sample => sample.P99Ms);
            Write("leader", sample => sample.Leader);

            void Write(string name, Func<Sample, double?> value)
            {
                writer.WriteStartArray(name);
                foreach (var sample in samples)
                {
                    if (value(sample) is { } number)
                    {
                        writer.WriteNumberValue(Math.Round(number, 2));
                    }
                    else
                    {
                        writer.WriteNullValue();
                    }
                }

                writer.WriteEndArray();
            }
        });
        return Task.CompletedTask;
    }
}
