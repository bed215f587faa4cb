using System.Diagnostics;
using System.Globalization;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.Olympics.Core;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Api;

/// <summary>The event loop that owns a front end's <see cref="RequestOrder"/>.</summary>
/// <param name="place">The number of this front end.</param>
/// <param name="followsCluster">Whether the raffle uses the cluster's log instead of the multicast.</param>
internal sealed class OrderLoop(int place, string address, IReplica<SharedGroup> group, bool followsCluster = false)
{
    private const int MaxInboxBatches = 100_000;
    private const int MaxRequestsPerStep = 10_000;

    /// <summary>While this many requests are held back, new ones are only counted. They are multicast later.</summary>
    private const int MaxHeldBack = 1_000_000;

    /// <summary>No response waits for the order, so requests are multicast and acknowledged in batches.</summary>
    private static readonly TimeSpan StepInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Each report to the cluster's log costs a disk write on every member.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(100);

    private readonly Channel<(long From, List<OrderFrame> Frames)> _inbox = Channel.CreateBounded<(
        long,
        List<OrderFrame>
    )>(MaxInboxBatches);

    /// <summary>The links to the other front ends, by their runs.</summary>
    private readonly Dictionary<long, IOrderLink> _links = [];

    private int _notMulticast;
    private int _notReported;
    private GroupChange.Draw? _drawn;

    /// <summary>The head of the hold-back queue, and the <see cref="Stopwatch"/> time at which it got there.</summary>
    private (LamportTimestamp? Request, long Since) _head;

    public bool FollowsCluster => followsCluster;

    /// <summary>The raffle according to the multicast, or null until this front end has joined the group.</summary>
    public Raffle? Raffle { get; private set; }

    /// <summary>The raffle according to the cluster's log, and the latest winners.</summary>
    public (Raffle Taken, IReadOnlyList<string> Winners) Log =>
        group.Read(state => (state.Taken, state.Winners.ToList()));

    /// <summary>The addresses of Ordo's live front ends. One is removed as soon as its connection breaks.</summary>
    public IReadOnlyList<string> FrontEnds =>
        group.Read(state =>
            state
                .Living.Where(member => member.Value != state.Foreign?.Run)
                .OrderBy(member => member.Key)
                .Select(member => state.Addresses[member.Value])
                .ToList()
        );

    /// <summary>Adds a client request to the total order. The client does not wait for its delivery.</summary>
    public void AddRequest()
    {
        Interlocked.Increment(ref _notMulticast);
        Interlocked.Increment(ref _notReported);
    }

    /// <summary>Queues a message from another front end. Returns false if the queue is full.</summary>
    public bool TryPost(long run, OrderFrame frame) => _inbox.Writer.TryWrite((run, [frame]));

    /// <summary>Returns the raffle entry that a number in [0, 1) selects, or null if there are no entries.</summary>
    public string? Choose(double fraction)
    {
        var (multicast, log) = (Raffle?.Entries ?? [], Log.Taken.Entries);
        var entries = followsCluster ? log : multicast;
        if (entries.Count == 0)
        {
            return null;
        }

        var winner = $"{entries[(int)(fraction * entries.Count)]}";
        _drawn = new GroupChange.Draw(multicast.LastOrDefault(), log.LastOrDefault(), winner);
        return winner;
    }

    /// <summary>Removes the entries of this front end's last draw, on every front end.</summary>
    public async Task ClearAsync()
    {
        if (Interlocked.Exchange(ref _drawn, null) is { } drawn)
        {
            await group.SubmitAsync(drawn);
        }
    }

    /// <summary>Receives the messages of another front end. The path ends with the sender's run.</summary>
    public async Task ListenAsync(HttpContext context)
    {
        var runText = context.Request.Path.Value!.Split('/')[^1];
        var isFromBrowser = context.Request.Headers.Origin.Count > 0;
        if (
            isFromBrowser
            || !long.TryParse(runText, NumberStyles.None, CultureInfo.InvariantCulture, out var run)
            || !await IsMemberAsync(run, context.RequestAborted)
        )
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        await foreach (var frames in OrderLink.ReadAsync(socket, context.RequestAborted))
        {
            await _inbox.Writer.WriteAsync((run, frames), context.RequestAborted);
        }
    }

    /// <summary>Reports the number of new requests to the cluster's log, which gives them a second order.</summary>
    /// <exception cref="OrdoException">The cluster is unavailable.</exception>
    public async Task CountAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(ReportInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            if (Interlocked.Exchange(ref _notReported, 0) is > 0 and var requests)
            {
                try
                {
                    await group.SubmitAsync(new GroupChange.Taken(place, requests), stop);
                }
                catch (OrdoNotDoneException)
                {
                    Interlocked.Add(ref _notReported, requests);
                    throw;
                }
            }
        }
    }

    /// <summary>Joins the group and runs the multicast. Returns if the group removes this front end.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await RunAsync(Random.Shared.NextInt64(1, long.MaxValue), stop);
        }
        finally
        {
            _links.Values.ToList().ForEach(link => link.Dispose());
            _links.Clear();
        }
    }

    private async Task RunAsync(long run, CancellationToken stop)
    {
        var order = new RequestOrder(place, run);
        if (!await TrySubmitAsync(new GroupChange.Join(place, run, address), stop))
        {
            return;
        }

        var followedOffset = -1L;
        ForeignMember? foreign = null;
        using var timer = new PeriodicTimer(StepInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            var offset = group.Offset;
            if (offset != followedOffset)
            {
                var current = group.Read(state => state.Copy());
                if (!current.Living.ContainsValue(run))
                {
                    return;
                }

                UpdateLinks(current, run, stop);
                order.Follow(current);
                (followedOffset, foreign) = (offset, current.Foreign);
            }

            Step(order);
            if (order.Change is { } change)
            {
                await TrySubmitAsync(change, stop);
            }

            foreach (var failed in FindFailedRuns(order, foreign))
            {
                await TrySubmitAsync(new GroupChange.Leave(failed), stop);
            }
        }
    }

    private void Step(RequestOrder order)
    {
        for (var batches = _inbox.Reader.Count; batches > 0 && _inbox.Reader.TryRead(out var batch); batches--)
        {
            foreach (var frame in batch.Frames)
            {
                order.Receive(batch.From, frame.View, frame.Message);
            }
        }

        var requests = Math.Min(Volatile.Read(ref _notMulticast), MaxRequestsPerStep);
        if (requests > 0 && order.HeldBackCount < MaxHeldBack && order.Submit(requests) is not null)
        {
            Interlocked.Add(ref _notMulticast, -requests);
        }

        if (order.Outbox.Count > 0)
        {
            var frames = order.Outbox.ConvertAll(message => new OrderFrame(message.View, message.Message));
            order.Outbox.Clear();
            foreach (var link in _links.Values)
            {
                link.Send(frames);
            }
        }

        order.Delivered.Clear();
        Raffle = order.Raffle;
    }

    /// <summary>Returns the front ends whose links are broken, and the foreign one if delivery has stalled.</summary>
    /// <remarks>
    /// A foreign front end can stall delivery while its link works: it may never acknowledge, or it may send a message
    /// to only some members. Removing it repairs both cases, because the flush relays its messages.
    /// </remarks>
    private List<long> FindFailedRuns(RequestOrder order, ForeignMember? foreign)
    {
        var failed = _links.Where(link => link.Value.IsBroken).Select(link => link.Key).ToList();
        var head = order.Head;
        if (foreign is null || head is null || head != _head.Request)
        {
            _head = (head, Stopwatch.GetTimestamp());
        }
        else if (Stopwatch.GetElapsedTime(_head.Since) > ForeignFrontEnd.Timeout)
        {
            failed.Add(foreign.Run);
        }

        return failed;
    }

    /// <summary>Opens a link to each new member of the group, and closes those to former members.</summary>
    private void UpdateLinks(Group current, long run, CancellationToken stop)
    {
        foreach (var removed in _links.Keys.Except(current.Living.Values).ToList())
        {
            _links.Remove(removed, out var link);
            link!.Dispose();
        }

        foreach (var other in current.Living.Values.Where(other => other != run && !_links.ContainsKey(other)))
        {
            _links[other] =
                other == current.Foreign?.Run
                    ? new ForeignLink(current.Foreign.Address, current.Foreign.View, address, stop)
                    : new OrderLink(new Uri($"ws://{current.Addresses[other]}/order/{run}"), stop);
        }
    }

    private async Task<bool> IsMemberAsync(long run, CancellationToken stop)
    {
        try
        {
            if (!IsKnown())
            {
                await group.SyncAsync(stop); // Its join may not have been applied here yet.
            }

            return IsKnown();
        }
        catch (OrdoException)
        {
            return false;
        }

        bool IsKnown() => group.Read(state => state.Living.ContainsValue(run));
    }

    /// <summary>Submits a change of the group. Returns false without a quorum, and the caller retries later.</summary>
    private async Task<bool> TrySubmitAsync(GroupChange change, CancellationToken stop)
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
