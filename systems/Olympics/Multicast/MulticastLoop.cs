using System.Globalization;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Registry;

namespace Ordo.Systems.Olympics.Multicast;

/// <summary>The event loop that owns a front end's <see cref="GroupMulticast"/>.</summary>
/// <param name="frontEndId">The ID of this front end.</param>
internal sealed class MulticastLoop(int frontEndId, string address, ServerRegistry registry)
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

    private readonly Channel<(long From, List<MulticastFrame> Frames)> _inbox = Channel.CreateBounded<(
        long,
        List<MulticastFrame>
    )>(MaxInboxBatches);

    private readonly Dictionary<long, WebSocketMulticastLink> _linksByIncarnation = [];

    private int _requestCountToMulticast;
    private GroupChange.RecordRaffleWinner? _pendingRaffleDraw;

    /// <summary>
    /// The raffle state, computed from the client requests in multicast order. Null until this front end has joined the
    /// group.
    /// </summary>
    public Raffle? Raffle { get; private set; }

    /// <summary>Adds a client request to the total order. The client does not wait for its delivery.</summary>
    public void CountClientRequestForOrdering() => Interlocked.Increment(ref _requestCountToMulticast);

    /// <summary>
    /// Picks the winning raffle entry, or returns null if there are no entries. <paramref name="fraction"/> is a
    /// position in [0, 1). For example, 0.5 picks the middle entry.
    /// </summary>
    public string? ChooseRaffleWinner(double fraction)
    {
        var entries = Raffle?.Entries ?? [];
        if (entries.Count == 0)
        {
            return null;
        }

        var winner = $"{entries[(int)(fraction * entries.Count)]}";
        _pendingRaffleDraw = new GroupChange.RecordRaffleWinner(entries[^1], winner);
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
            await registry.SubmitChangeAsync(new RegistryChange.ChangeGroup(draw));
        }
        else
        {
            await registry.SyncAsync();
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
            Raffle = null;
            _pendingRaffleDraw = null;
        }
    }

    private async Task JoinGroupAndRunAsync(long incarnation, CancellationToken stop)
    {
        var multicast = new GroupMulticast(frontEndId, incarnation);
        if (!await TrySubmitGroupChangeAsync(new GroupChange.Join(frontEndId, incarnation, address), stop))
        {
            return;
        }

        var appliedChangeCount = -1L;
        using var timer = new PeriodicTimer(StepInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            var group = registry.Read(state => state.Group.Clone());
            if (!group.LiveMembers.ContainsValue(incarnation))
            {
                return;
            }

            if (group.ChangeCount != appliedChangeCount)
            {
                UpdateLinks(group, incarnation, stop);
                multicast.UpdateMembership(group);
                appliedChangeCount = group.ChangeCount;
            }

            Step(multicast);
            if (multicast.PendingChange is { } change)
            {
                await TrySubmitGroupChangeAsync(change, stop);
            }

            foreach (var (failed, _) in _linksByIncarnation.Where(link => link.Value.IsBroken))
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
            _linksByIncarnation[other] = new WebSocketMulticastLink(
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
                // The sender may have joined so recently that the local copy does not list it yet, so catch up and
                // check again.
                await registry.SyncAsync().WaitAsync(stop);
            }

            return IsKnown();
        }
        catch (Exception failure) when (failure is RequestFailedException or OrdoException)
        {
            return false;
        }

        bool IsKnown() => registry.Read(state => state.Group.LiveMembers.ContainsValue(incarnation));
    }

    /// <summary>
    /// Submits a change to the group. Returns false if the registry is unavailable. The caller then retries later.
    /// </summary>
    private async Task<bool> TrySubmitGroupChangeAsync(GroupChange change, CancellationToken stop)
    {
        try
        {
            await registry.SubmitChangeAsync(new RegistryChange.ChangeGroup(change)).WaitAsync(stop);
            return true;
        }
        catch (Exception failure) when (failure is RequestFailedException or OrdoException)
        {
            return false;
        }
    }
}
