using Ordo.Olympics.Core;
using Ordo.Olympics.Scores;

namespace Ordo.Olympics.Api;

/// <summary>
/// Sends each new score to the clients that subscribed to its sport event. If a front end fails, the first live front
/// end takes over its subscribers.
/// </summary>
/// <param name="frontEnds">Returns the addresses of the live front ends.</param>
internal sealed class PushNotifier(
    ServerRegistry registry,
    IScoreStore store,
    Func<IReadOnlyList<string>> frontEnds,
    HttpRpcClient peerClient
)
{
    private const int MaxPushAttempts = 10; // After this many failures, the client is unsubscribed.
    private static readonly TimeSpan ScorePollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Dictionary<
        (string Client, string Event),
        (long LastPushed, Task PushTask)
    > _pushProgressBySubscriber = [];

    /// <summary>Subscribes a client to the future scores of an event.</summary>
    /// <exception cref="RequestFailedException">The event has too many subscribers.</exception>
    public async Task SubscribeAsync(string client, string eventName)
    {
        var subscription = new PushSubscription(
            registry.SelfAddress,
            (await store.ReadScoreboardAsync()).LastUpdateNumber
        );
        if (
            await registry.SubmitChangeAsync(new RegistryChange.SetPushSubscription(client, eventName, subscription))
            is null
        )
        {
            throw new RequestFailedException($"Cannot subscribe to {eventName}, because it has too many subscribers.");
        }
    }

    /// <summary>Polls the store and pushes new scores until canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(ScorePollInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            try
            {
                await PushNewScoresAsync(stop);
            }
            catch (RequestFailedException)
            {
                // The database server is unavailable, so wait before polling it again.
                await Task.Delay(RetryDelay, stop);
            }
        }
    }

    /// <summary>
    /// Starts a push to each subscriber that has new updates and no push in progress. A slow subscriber misses updates
    /// that are no longer in the scoreboard's list of recent updates.
    /// </summary>
    private async Task PushNewScoresAsync(CancellationToken stop)
    {
        var liveFrontEnds = frontEnds();
        var fallback = liveFrontEnds is [var frontEnd, ..] ? frontEnd : null;
        var assigned = registry.Read(state =>
            state
                .Subscriptions.SelectMany(eventEntry =>
                    eventEntry
                        .Value.Where(client =>
                            (liveFrontEnds.Contains(client.Value.FrontEnd) ? client.Value.FrontEnd : fallback)
                            == registry.SelfAddress
                        )
                        .Select(client => (client.Key, Event: eventEntry.Key, Subscription: client.Value))
                )
                .ToDictionary(client => (client.Key, client.Event), client => client.Subscription)
        );
        _pushProgressBySubscriber
            .Keys.Except(assigned.Keys)
            .ToList()
            .ForEach(key => _pushProgressBySubscriber.Remove(key));
        if (assigned.Count == 0)
        {
            return;
        }

        var board = await store.ReadScoreboardAsync();
        var (updateCount, latest) = (board.LastUpdateNumber, board.RecentUpdates);
        var skippedCount = updateCount - latest.Count;
        foreach (var ((client, eventName), subscription) in assigned)
        {
            // If this subscriber was taken over from a failed front end, push the latest score again. This front end
            // cannot know which scores the failed one pushed.
            var since =
                subscription.FrontEnd == registry.SelfAddress
                    ? subscription.SinceUpdate
                    : Math.Max(
                        subscription.SinceUpdate,
                        skippedCount + latest.FindLastIndex(change => change.Row == eventName)
                    );
            var (lastPushed, pushTask) = _pushProgressBySubscriber.GetValueOrDefault(
                (client, eventName),
                (since, Task.CompletedTask)
            );
            if (pushTask.IsCompleted)
            {
                var updates = latest
                    .Skip((int)Math.Clamp(lastPushed - skippedCount, 0, latest.Count))
                    .Where(change => change.Row == eventName)
                    .ToList();
                _pushProgressBySubscriber[(client, eventName)] = (
                    updateCount,
                    updates.Count == 0 ? pushTask : PushWithRetryOrUnsubscribeAsync(client, eventName, updates, stop)
                );
            }
        }
    }

    private async Task PushWithRetryOrUnsubscribeAsync(
        string client,
        string eventName,
        IReadOnlyList<ScoreChange> updates,
        CancellationToken stop
    )
    {
        foreach (var change in updates)
        {
            var (rome, gaul) = (change.Cells["Rome"], change.Cells["Gaul"]);
            var attempts = 0;
            while (
                !await peerClient.TrySendAsync(
                    client,
                    $"pushUpdate/{Uri.EscapeDataString(eventName)}/{rome.Value}/{gaul.Value}/{rome.Time}",
                    stop
                )
            )
            {
                if (++attempts == MaxPushAttempts)
                {
                    await registry.SubmitChangeAsync(
                        new RegistryChange.SetPushSubscription(client, eventName, Subscription: null)
                    );
                    return;
                }

                await Task.Delay(RetryDelay, stop);
            }
        }
    }
}
