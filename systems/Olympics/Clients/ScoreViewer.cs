using System.Globalization;
using System.Text.Json.Nodes;
using Ordo.Systems.Olympics.Scores;

namespace Ordo.Systems.Olympics.Clients;

/// <summary>Pulls scores and medals, on demand or periodically, and prints them as the original client does.</summary>
internal sealed class ScoreViewer(OlympicsClient client, Action<string> print)
{
    public async Task PullMedalTallyAsync(string team, CancellationToken stop) =>
        PrintRow(await client.GetMedalTallyAsync(team, stop), "medals", "Medals and Timestamps:", " =  ");

    public async Task PullScoreAsync(string eventName, CancellationToken stop) =>
        PrintRow(await client.GetScoreAsync(eventName, stop), "scores", "Score:", " : ");

    /// <summary>Pulls all tallies and scores once per period, until canceled.</summary>
    public async Task PullPeriodicallyAsync(TimeSpan period, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(period);
        while (await timer.WaitForNextTickAsync(stop))
        {
            foreach (var team in ScoreService.TeamNames)
            {
                print($"Getting Medal Tally for {team}");
                await PullMedalTallyAsync(team, stop);
            }

            foreach (var eventName in ScoreService.SportEventNames)
            {
                print($"Getting Score for {eventName}");
                await PullScoreAsync(eventName, stop);
            }
        }
    }

    private void PrintRow(JsonObject? response, string field, string title, string separator)
    {
        if (response?[field] is not JsonObject values)
        {
            print($"{response?["message"]}");
            return;
        }

        print(title);
        foreach (var (column, value) in values)
        {
            var seconds = double.Parse($"{response["time"]![column]}", CultureInfo.InvariantCulture);
            var time = DateTimeOffset.UnixEpoch.AddSeconds(seconds).LocalDateTime;
            var date = string.Create(
                CultureInfo.InvariantCulture,
                $"{time:ddd MMM} {time.Day, 2} {time:HH:mm:ss yyyy}"
            );
            print($"{column}{separator}{value} last updated at {date}");
        }
    }
}
