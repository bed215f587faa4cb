using System.Globalization;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.Olympics.Machine;

namespace Ordo.Olympics.Faces;

/// <summary>What front-ends say to each other in one frame, in its order.</summary>
internal sealed record OrderFrame(long View, OrderMessage Message);

/// <summary>Owns a front-end's <see cref="RequestOrder"/>: one loop takes all that happens to it.</summary>
/// <param name="followsCluster">
/// Whether the raffle goes by the order of the cluster's log, and not by that of the front-ends.
/// </param>
internal sealed class OrderLoop(int place, string address, IReplica<SharedGroup> group, bool followsCluster = false)
{
    /// <summary>No answer waits for the order, so that many requests travel and are acknowledged together.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(20);

    /// <summary>Each of these costs every server a write to its disk.</summary>
    private static readonly TimeSpan CountEvery = TimeSpan.FromMilliseconds(100);

    private readonly Channel<Action<RequestOrder>> _inbox = Channel.CreateUnbounded<Action<RequestOrder>>(
        new UnboundedChannelOptions { SingleReader = true }
    );
    private readonly Dictionary<long, OrderLink> _links = [];
    private int _taken; // Not yet known to the other front-ends,
    private int _counted; // and not yet to the cluster's log.
    private GroupChange.Draw? _drawn;

    public bool FollowsCluster => followsCluster;

    /// <summary>The order that the front-ends agree on, as far as it is known here; null before that.</summary>
    public Raffle? Raffle { get; private set; }

    /// <summary>The order of the cluster's log, and the winners so far.</summary>
    public (Raffle Taken, IReadOnlyList<string> Winners) Log =>
        group.Read(state => (state.Taken, state.Winners.ToList()));

    /// <summary>The front-ends that live: one that died is out as soon as its connection ends.</summary>
    public IReadOnlyList<string> FrontEnds =>
        group.Read(state =>
            state.Living.OrderBy(living => living.Key).Select(living => state.Addresses[living.Value]).ToList()
        );

    /// <summary>Orders a request; its client does not wait for that.</summary>
    public void Take()
    {
        Interlocked.Increment(ref _taken);
        Interlocked.Increment(ref _counted);
    }

    /// <summary>The entry at a part of the list, from 0 to below 1; null for an empty list.</summary>
    public string? Choose(double part)
    {
        var (own, log) = (Raffle?.Entries ?? [], Log.Taken.Entries);
        var entries = followsCluster ? log : own;
        if (entries.Count == 0)
        {
            return null;
        }

        var winner = $"{entries[(int)(part * entries.Count)]}";
        _drawn = new GroupChange.Draw(own.LastOrDefault(), log.LastOrDefault(), winner);
        return winner;
    }

    /// <summary>Takes those out, on every front-end, that were in the last draw here.</summary>
    public async Task ClearAsync()
    {
        if (Interlocked.Exchange(ref _drawn, null) is { } drawn)
        {
            await group.SubmitAsync(drawn);
        }
    }

    /// <summary>Takes what another front-end says over a connection of its own.</summary>
    public async Task ListenAsync(HttpContext context)
    {
        // Only a page in a browser names its origin, and no page has anything to say here.
        if (
            context.Request.Headers.Origin.Count > 0
            || !long.TryParse(
                context.Request.Path.Value!.Split('/')[^1],
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var from
            )
        )
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        await foreach (var frames in OrderLink.ReadAsync(socket, context.RequestAborted))
        {
            _inbox.Writer.TryWrite(order => frames.ForEach(frame => order.Receive(from, frame.View, frame.Message)));
        }
    }

    /// <summary>
    /// Tells the cluster how many requests came, until told to stop: their order there is that of these words.
    /// </summary>
    /// <exception cref="OrdoException">It does not answer in time.</exception>
    public async Task CountAsync(CancellationToken stop)
    {
        using var pace = new PeriodicTimer(CountEvery);
        while (await pace.WaitForNextTickAsync(stop))
        {
            if (Interlocked.Exchange(ref _counted, 0) is > 0 and var requests)
            {
                try
                {
                    await group.SubmitAsync(new GroupChange.Taken(place, requests), stop);
                }
                catch (OrdoNotDoneException)
                {
                    Interlocked.Add(ref _counted, requests);
                    throw;
                }
            }
        }
    }

    /// <summary>
    /// Takes part until told to stop, or until the others take this front-end for dead: then it is to come again.
    /// </summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await RunAsync(Random.Shared.NextInt64(1, long.MaxValue), stop);
        }
        finally
        {
            _links.Values.ToList().ForEach(link => link.Dispose());
            _links.Clear(); // Each said which run it is of.
        }
    }

    private async Task RunAsync(long run, CancellationToken stop)
    {
        var order = new RequestOrder(place, run);
        if (!await TellAsync(new GroupChange.Join(place, run, address), stop))
        {
            return;
        }

        var followed = -1L;
        using var pace = new PeriodicTimer(Pace);
        while (await pace.WaitForNextTickAsync(stop))
        {
            if (group.Offset is var offset && offset != followed)
            {
                var now = group.Read(state => state.Copy());
                if (!now.Living.ContainsValue(run))
                {
                    return;
                }

                Connect(now, run, stop);
                order.Follow(now);
                followed = offset;
            }

            while (_inbox.Reader.TryRead(out var take))
            {
                take(order);
            }

            if (Interlocked.Exchange(ref _taken, 0) is > 0 and var taken && order.Submit(taken) is null)
            {
                Interlocked.Add(ref _taken, taken); // It is not in the group yet.
            }

            order.Acknowledge();
            if (order.Outbox.Count > 0)
            {
                var frame = JsonSerializer.SerializeToUtf8Bytes(
                    order.Outbox.Select(message => new OrderFrame(message.View, message.Message))
                );
                _links.Values.ToList().ForEach(link => link.Send(frame));
                order.Outbox.Clear();
            }

            order.Delivered.Clear();
            Raffle = order.Raffle;
            await TellAsync(order.Change, stop);
            foreach (var broken in _links.Where(link => link.Value.IsBroken))
            {
                await TellAsync(new GroupChange.Leave(broken.Key), stop);
            }
        }
    }

    /// <summary>Has a connection to each other front-end, and none to those that are gone.</summary>
    private void Connect(Group now, long run, CancellationToken stop)
    {
        foreach (var gone in _links.Keys.Except(now.Living.Values).ToList())
        {
            _links.Remove(gone, out var link);
            link!.Dispose();
        }

        foreach (var other in now.Living.Values.Where(other => other != run && !_links.ContainsKey(other)))
        {
            _links[other] = new OrderLink(new Uri($"ws://{now.Addresses[other]}/order/{run}"), stop);
        }
    }

    /// <summary>
    /// Tells the group, which has changed here then; false without a majority: it is told again later.
    /// </summary>
    private async Task<bool> TellAsync(GroupChange? change, CancellationToken stop)
    {
        try
        {
            return change is null || await group.SubmitAsync(change, stop);
        }
        catch (OrdoException)
        {
            return false;
        }
    }
}
