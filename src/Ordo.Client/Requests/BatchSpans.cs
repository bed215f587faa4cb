using System.Collections.Concurrent;
using System.Diagnostics;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>Records a span for each attempt of a batch with several traced callers, on one stream.</summary>
internal sealed class BatchSpans
{
    private readonly ConcurrentDictionary<ulong, Activity> _spansByRequestNumber = new();
    private volatile bool _hasStartedAny;

    /// <summary>Starts the spans of a frame, and makes them the parents of the member's spans.</summary>
    public void Start(RequestFrame frame)
    {
        foreach (var (item, callerSpans) in frame.ItemsWithSeveralSpans)
        {
            if (OrdoClientTelemetry.StartBatch(callerSpans) is { } span)
            {
                item.TraceParent = span.Id;
                _spansByRequestNumber[item.RequestNumber] = span;
                _hasStartedAny = true;
            }
        }
    }

    public void Stop(ExecuteResponse replies)
    {
        for (var i = 0; _hasStartedAny && i < replies.Items.Count; i++)
        {
            Stop(replies.Items[i].RequestNumber, replies.Items[i].Problem?.Detail);
        }
    }

    /// <summary>Stops the spans that still await a reply when the stream ends.</summary>
    public void StopAll()
    {
        foreach (var number in _spansByRequestNumber.Keys)
        {
            Stop(number, "The stream ended before the reply arrived.");
        }
    }

    private void Stop(ulong requestNumber, string? error)
    {
        if (_spansByRequestNumber.TryRemove(requestNumber, out var span))
        {
            OrdoClientTelemetry.StopBatch(span, error);
        }
    }
}
