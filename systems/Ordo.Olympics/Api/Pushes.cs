using Ordo.Olympics.Core;
using Ordo.Olympics.Scores;

namespace Ordo.Olympics.Api;

/// <summary>
/// Sends each new score to the push clients of its event. The first live front end takes over from a failed one.
/// </summary>
/// <param name="frontEnds">Those that live.</param>
internal sealed class Pushes(Registry registry, IScoreStore store, Func<IReadOnlyList<string>> frontEnds, Peers peers)
{
    private const int MostTries = 10; // Then a client is gone.
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan TryAgainAfter = TimeSpan.FromSeconds(1);

    private readonly Dictionary<(string Client, string Event), (long Told, Task Telling)> _clients = [];

    /// <summary>Tells a client of the scores from now on.</summary>
    /// <exception cref="RequestException">There are too many.</exception>
    public async Task AddAsync(string client, string game)
    {
        var listener = new Listener(registry.Self, (await store.ReadBoardAsync()).Sets);
        if (await registry.SubmitAsync(new ServerChange.Listen(client, game, listener)) is null)
        {
            throw new RequestException($"Too many clients listen to {game}");
        }
    }

    /// <summary>Runs until told to stop.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var pace = new PeriodicTimer(Pace);
        while (await pace.WaitForNextTickAsync(stop))
        {
            try
            {
                await PushNewScoresAsync(stop);
            }
            catch (RequestException)
            {
                await Task.Delay(TryAgainAfter, stop); // The database is unavailable.
            }
        }
    }

    /// <summary>
    /// Begins to tell whoever is free and lacks some. Who is slow misses what is older than the latest scores.
    /// </summary>
    private async Task PushNewScoresAsync(CancellationToken stop)
    {
        var living = frontEnds();
        var first = living is [var any, ..] ? any : null;
        var mine = registry.Read(all =>
            all.Listeners.SelectMany(game =>
                    game.Value.Where(client =>
                            (living.Contains(client.Value.FrontEnd) ? client.Value.FrontEnd : first) == registry.Self
                        )
                        .Select(client => (client.Key, Event: game.Key, By: client.Value))
                )
                .ToDictionary(client => (client.Key, client.Event), client => client.By)
        );
        _clients.Keys.Except(mine.Keys).ToList().ForEach(gone => _clients.Remove(gone));
        if (mine.Count == 0)
        {
            return;
        }

        var board = await store.ReadBoardAsync();
        var (sets, latest) = (board.Sets, board.Latest);
        var before = sets - latest.Count;
        foreach (var ((client, game), by) in mine)
        {
            // Nobody knows what the client of a dead front-end has heard: it gets the last score once more.
            var since =
                by.FrontEnd == registry.Self
                    ? by.Since
                    : Math.Max(by.Since, before + latest.FindLastIndex(change => change.Row == game));
            var (told, telling) = _clients.GetValueOrDefault((client, game), (since, Task.CompletedTask));
            if (telling.IsCompleted)
            {
                var news = latest
                    .Skip((int)Math.Clamp(told - before, 0, latest.Count))
                    .Where(change => change.Row == game)
                    .ToList();
                _clients[(client, game)] = (sets, news.Count == 0 ? telling : TellAsync(client, game, news, stop));
            }
        }
    }

    private async Task TellAsync(string client, string game, IReadOnlyList<Change> news, CancellationToken stop)
    {
        foreach (var change in news)
        {
            var (rome, gaul) = (change.Marks["Rome"], change.Marks["Gaul"]);
            var tries = 0;
            while (
                !await peers.TellAsync(
                    client,
                    $"pushUpdate/{Uri.EscapeDataString(game)}/{rome.Value}/{gaul.Value}/{rome.Time}",
                    stop
                )
            )
            {
                if (++tries == MostTries)
                {
                    await registry.SubmitAsync(new ServerChange.Listen(client, game, By: null));
                    return;
                }

                await Task.Delay(TryAgainAfter, stop);
            }
        }
    }
}
