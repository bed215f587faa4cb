using Ordo.Olympics.Core;
using Ordo.Olympics.Scores;

namespace Ordo.Olympics.Api;

/// <summary>
/// Sends each new score to the push clients of its event. The first live front end takes over from a failed one.
/// </summary>
/// <param name="frontEnds">Those that live.</param>
internal sealed class PushNotifier(
    ServerRegistry registry,
    IScoreStore store,
    Func<IReadOnlyList<string>> frontEnds,
    HttpRpcClient peerClient
)
{
    private const int MaxPushAttempts = 10; // Then a client is gone.
    private static readonly TimeSpan ScorePollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Dictionary<
        (string Client, string Event),
        (long LastPushed, Task PushTask)
    > _pushProgressBySubscriber = [];

    /// <summary>Tells a client of the scores from now on.</summary>
    /// <exception cref="RequestFailedException">There are too many.</exception>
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
            throw new RequestFailedException($"Too many clients listen to {eventName}");
        }
    }

    /// <summary>Runs until told to stop.</summary>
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
                await Task.Delay(RetryDelay, stop); // The database is unavailable.
            }
        }
    }

    /// <summary>
    /// Begins to tell whoever is free and lacks some. Who is slow misses what is older than the latest scores.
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
            // Nobody knows what the client of a dead front-end has heard: it gets the last score once more.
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
