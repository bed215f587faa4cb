using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Takes the place of the server's request stream. It collects the small commands that reach one process within a few
/// milliseconds, and submits those of each sender as a <see cref="BatchCommand"/>. A retry thus gets other neighbors.
/// </summary>
internal sealed class RequestBatcher(MemberProcess process, SeededRandom random)
{
    /// <summary>Keeps a batch small enough for the smallest simulated log segment.</summary>
    private const int MaxItems = 6;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(20);

    private readonly List<SubmitCommandInput> _collected = [];

    public void Add(SubmitCommandInput request)
    {
        _collected.Add(request);
        if (_collected.Count == 1)
        {
            process.ScheduleAction(random.NextInRange(TimeSpan.Zero, MaxDelay), SubmitCollected);
        }
    }

    private static SubmitCommandInput Combine(SubmitCommandInput[] requests) =>
        new(
            new BatchCallback(requests),
            new BatchCommand([.. requests.Select(request => new BatchItem(request.Command, request.SessionRequestId))]),
            SessionRequestId: null,
            requests.Select(request => request.Deadline).Aggregate(Instant.Min),
            requests[0].Principal
        );

    private void SubmitCollected()
    {
        var requestsBySender = _collected.ToLookup(request => request.Principal);
        _collected.Clear();
        foreach (var requests in requestsBySender.SelectMany(group => group.Chunk(MaxItems)))
        {
            process.SubmitRequest(requests is [var only] ? only : Combine(requests));
        }
    }

    private sealed class BatchCallback(SubmitCommandInput[] requests) : ICommandCallback
    {
        public void OnCompleted(in CommandResult result, ulong position)
        {
            foreach (var (index, request) in requests.Index())
            {
                request.Callback.OnCompleted(result.ForRequest(index), position);
            }
        }

        public void OnFailed(in Failure failure)
        {
            foreach (var request in requests)
            {
                request.Callback.OnFailed(failure);
            }
        }
    }
}
