using System.Diagnostics;
using System.Globalization;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.Olympics.Core;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Api;

/// <summary>The event loop that owns a front end's <see cref="GroupMulticast"/>.</summary>
/// <param name="frontEndId">The ID of this front end.</param>
/// <param name="usesClusterLog">
/// True if the cluster's log orders the client requests for the raffle, and false if the multicast does. Every 100th
/// request in that order enters the raffle.
/// </param>
internal sealed class MulticastLoop(
    int frontEndId,
    string address,
    IReplica<ReplicatedMulticastGroup> group,
    bool usesClusterLog = false
)
{
    private const int MaxInboxBatches = 100_000;
    private const int MaxRequestsPerStep = 10_000;

    /// <summary>
    /// The maximum number of requests that may await delivery. At this limit, the loop only counts new client requests.
    /// It multicasts them once the queue has shrunk.
    /// </summary>
    private const int MaxHeldBackRequests = 1_000_000;

    /// <summary>
    /// How long the loop collects requests into one batch. Clients do not notice this delay, because they do not wait
    /// for the multicast.
    /// </summary>
    private static readonly TimeSpan StepInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// How often this front end writes its count of new client requests to the cluster's log. It does not report each
    /// request separately, because a report costs a disk write on every member.
    /// </summary>
    private static readonly TimeSpan RequestCountReportInterval = TimeSpan.FromMilliseconds(100);

    private readonly Channel<(long From, List<MulticastFrame> Frames)> _inbox = Channel.CreateBounded<(
        long,
        List<MulticastFrame>
    )>(MaxInboxBatches);

    private readonly Dictionary<long, IMulticastLink> _linksByIncarnation = [];

    private int _requestCountToMulticast;
    private int _requestCountToReportToCluster;
    private GroupChange.RecordRaffleWinner? _pendingRaffleDraw;

    /// <summary>The head of the hold-back queue, and the <see cref="Stopwatch"/> time at which it got there.</summary>
    private (LamportTimestamp? Request, long Since) _holdBackQueueHead;

    public bool UsesClusterLogForRaffle => usesClusterLog;

    /// <summary>
    /// The raffle state, computed from the client requests in multicast order. Null until this front end has joined the
    /// group.
    /// </summary>
    public Raffle? Raffle { get; private set; }

    /// <summary>
    /// The latest winners and the raffle state, computed from the client requests in the order of the cluster's log.
    /// </summary>
    public (Raffle Raffle, IReadOnlyList<string> Winners) ClusterLogRaffleAndWinners =>
        group.Read(state => (state.LogRaffle, state.Winners.ToList()));

    /// <summary>
    /// The addresses of the live front ends that run Ordo. A front end leaves the list as soon as a connection to it
    /// breaks.
    /// </summary>
    public IReadOnlyList<string> LiveFrontEndAddresses =>
        group.Read(state =>
            state
                .LiveMembers.Where(member => member.Value != state.ForeignMember?.Incarnation)
                .OrderBy(member => member.Key)
                .Select(member => state.Addresses[member.Value])
                .ToList()
        );

    /// <summary>Adds a client request to the total order. The client does not wait for its delivery.</summary>
    public void CountClientRequestForOrdering()
    {
        Interlocked.Increment(ref _requestCountToMulticast);
        Interlocked.Increment(ref _requestCountToReportToCluster);
    }

    /// <summary>Queues a message from another front end. Returns false if the queue is full.</summary>
    public bool TryEnqueueReceivedFrame(long incarnation, MulticastFrame frame) =>
        _inbox.Writer.TryWrite((incarnation, [frame]));

    /// <summary>
    /// Picks the winning raffle entry, or returns null if there are no entries. <paramref name="fraction"/> is a
    /// position in [0, 1). For example, 0.5 picks the middle entry.
    /// </summary>
    public string? ChooseRaffleWinner(double fraction)
    {
        var (multicast, log) = (Raffle?.Entries ?? [], ClusterLogRaffleAndWinners.Raffle.Entries);
        var entries = usesClusterLog ? log : multicast;
        if (entries.Count == 0)
        {
            return null;
        }

        var winner = $"{entries[(int)(fraction * entries.Count)]}";
        _pendingRaffleDraw = new GroupChange.RecordRaffleWinner(multicast.LastOrDefault(), log.LastOrDefault(), winner);
        return winner;
    }

    /// <summary>
    /// Records the winner that this front end drew last. Every front end then removes the raffle entries that took part
    /// in that draw.
    /// </summary>
    public async Task CommitRaffleDrawAsync()
    {
        if (Interlocked.Exchange(ref _pendingRaffleDraw, null) is { } draw)
        {
            await group.SubmitAsync(draw);
        }
    }

    /// <summary>
    /// Receives the messages of another front end. The URL path ends with the sender's incarnation, which is the random
    /// number that the sender chose when it joined the group.
    /// </summary>
    public async Task AcceptAndReadWebSocketAsync(HttpContext context)
    {
        var incarnationText = context.Request.Path.Value!.Split('/')[^1];
        var isFromBrowser = context.Request.Headers.Origin.Count > 0;
        if (
            isFromBrowser
            || !long.TryParse(incarnationText, NumberStyles.None, CultureInfo.InvariantCulture, out var incarnation)
            || !await IsLiveGroupMemberAsync(incarnation, context.RequestAborted)
        )
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        await foreach (var frames in WebSocketMulticastLink.ReadFramesAsync(socket, context.RequestAborted))
        {
            await _inbox.Writer.WriteAsync((incarnation, frames), context.RequestAborted);
        }
    }

    /// <summary>
    /// Periodically writes the number of new requests to the cluster's log. The log orders the requests independently
    /// of the multicast, and the raffle can use either order.
    /// </summary>
    /// <exception cref="OrdoException">The cluster is unavailable.</exception>
    public async Task ReportRequestCountsToClusterAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(RequestCountReportInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            if (Interlocked.Exchange(ref _requestCountToReportToCluster, 0) is > 0 and var requests)
            {
                try
                {
                    await group.SubmitAsync(new GroupChange.RecordRequestCount(frontEndId, requests), stop);
                }
                catch (OrdoException failure) when (failure is OrdoUnavailableException or OrdoRejectedException)
                {
                    Interlocked.Add(ref _requestCountToReportToCluster, requests);
                    throw;
                }
            }
        }
    }

    /// <summary>Joins the group and runs the multicast. Returns if the group removes this front end.</summary>
    public async Task JoinGroupAndRunAsync(CancellationToken stop)
    {
        try
        {
            await JoinGroupAndRunAsync(Random.Shared.NextInt64(1, long.MaxValue), stop);
        }
        finally
        {
            _linksByIncarnation.Values.ToList().ForEach(link => link.Dispose());
            _linksByIncarnation.Clear();
        }
    }

    private async Task JoinGroupAndRunAsync(long incarnation, CancellationToken stop)
    {
        var multicast = new GroupMulticast(frontEndId, incarnation);
        if (!await TrySubmitGroupChangeAsync(new GroupChange.Join(frontEndId, incarnation, address), stop))
        {
            return;
        }

        var lastAppliedOffset = -1L;
        ForeignMember? foreign = null;
        using var timer = new PeriodicTimer(StepInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            var offset = group.AppliedOffset;
            if (offset != lastAppliedOffset)
            {
                var current = group.Read(state => state.Clone());
                if (!current.LiveMembers.ContainsValue(incarnation))
                {
                    return;
                }

                UpdateLinks(current, incarnation, stop);
                multicast.UpdateMembership(current);
                (lastAppliedOffset, foreign) = (offset, current.ForeignMember);
            }

            Step(multicast);
            if (multicast.PendingChange is { } change)
            {
                await TrySubmitGroupChangeAsync(change, stop);
            }

            foreach (var failed in FindFailedIncarnations(multicast, foreign))
            {
                await TrySubmitGroupChangeAsync(new GroupChange.RemoveMember(failed), stop);
            }
        }
    }

    private void Step(GroupMulticast multicast)
    {
        for (var batches = _inbox.Reader.Count; batches > 0 && _inbox.Reader.TryRead(out var batch); batches--)
        {
            foreach (var frame in batch.Frames)
            {
                multicast.Receive(batch.From, frame.View, frame.Message);
            }
        }

        var requests = Math.Min(Volatile.Read(ref _requestCountToMulticast), MaxRequestsPerStep);
        if (
            requests > 0
            && multicast.HeldBackCount < MaxHeldBackRequests
            && multicast.MulticastRequests(requests) is not null
        )
        {
            Interlocked.Add(ref _requestCountToMulticast, -requests);
        }

        if (multicast.Outbox.Count > 0)
        {
            var frames = multicast.Outbox.ConvertAll(message => new MulticastFrame(message.View, message.Message));
            multicast.Outbox.Clear();
            foreach (var link in _linksByIncarnation.Values)
            {
                link.Send(frames);
            }
        }

        multicast.Delivered.Clear();
        Raffle = multicast.Raffle;
    }

    /// <summary>
    /// Returns the front ends whose links are broken, plus the non-Ordo front end if message delivery has stalled.
    /// </summary>
    /// <remarks>
    /// A non-Ordo front end can stall delivery even though its link works. It may never acknowledge, or it may send a
    /// message to only some members. Removing that front end fixes both cases, because the remaining members stop
    /// waiting for it and relay its undelivered messages to each other.
    /// </remarks>
    private List<long> FindFailedIncarnations(GroupMulticast multicast, ForeignMember? foreign)
    {
        var failed = _linksByIncarnation.Where(link => link.Value.IsBroken).Select(link => link.Key).ToList();
        var head = multicast.FirstHeldBack;
        if (foreign is null || head is null || head != _holdBackQueueHead.Request)
        {
            _holdBackQueueHead = (head, Stopwatch.GetTimestamp());
        }
        else if (
            Stopwatch.GetElapsedTime(_holdBackQueueHead.Since) > ForeignMemberMulticastEndpoints.MulticastStallTimeout
        )
        {
            failed.Add(foreign.Incarnation);
        }

        return failed;
    }

    /// <summary>Opens a link to each new member of the group, and closes those to former members.</summary>
    private void UpdateLinks(MulticastGroup current, long incarnation, CancellationToken stop)
    {
        foreach (var removed in _linksByIncarnation.Keys.Except(current.LiveMembers.Values).ToList())
        {
            _linksByIncarnation.Remove(removed, out var link);
            link!.Dispose();
        }

        foreach (
            var other in current.LiveMembers.Values.Where(other =>
                other != incarnation && !_linksByIncarnation.ContainsKey(other)
            )
        )
        {
            _linksByIncarnation[other] =
                other == current.ForeignMember?.Incarnation
                    ? new HttpMulticastLink(current.ForeignMember.Address, current.ForeignMember.View, address, stop)
                    : new WebSocketMulticastLink(
                        new Uri($"ws://{current.Addresses[other]}/multicast/{incarnation}"),
                        stop
                    );
        }
    }

    private async Task<bool> IsLiveGroupMemberAsync(long incarnation, CancellationToken stop)
    {
        try
        {
            if (!IsKnown())
            {
                // The sender may have joined so recently that the local replica does not list it yet, so catch up and
                // check again.
                await group.SyncAsync(stop);
            }

            return IsKnown();
        }
        catch (OrdoException)
        {
            return false;
        }

        bool IsKnown() => group.Read(state => state.LiveMembers.ContainsValue(incarnation));
    }

    /// <summary>
    /// Submits a change to the group. Returns false if the request fails, for example because the cluster has no
    /// quorum. The caller then retries later.
    /// </summary>
    private async Task<bool> TrySubmitGroupChangeAsync(GroupChange change, CancellationToken stop)
    {
        try
        {
            return await group.SubmitAsync(change, stop);
        }
        catch (OrdoException)
        {
            return false;
        }
    }
}
