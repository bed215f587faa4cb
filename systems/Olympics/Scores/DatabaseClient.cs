using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Olympics.Scores;

/// <summary>
/// Forwards every read and write of scores to the database server. Front ends use this class when the scores are stored
/// in the database server's files.
/// </summary>
/// <param name="database">The address of the database server.</param>
/// <param name="secret">
/// The secret that authorizes score updates. This class sends it with each write, because the database server checks it
/// too.
/// </param>
internal sealed class DatabaseClient(string database, string secret) : IScoreStore, IDisposable
{
    private const double TimeoutSeconds = 10;

    private readonly HttpRpcClient _peerClient = new(TimeoutSeconds);

    public async ValueTask<IReadOnlyDictionary<string, ScoreCell>?> ReadRowAsync(string row)
    {
        var (method, valuesField) = ScoreService.TeamNames.Contains(row)
            ? ("query_medal_tally_by_team", "medals")
            : ("query_score_by_game", "scores");
        var response = await CallAsync(isWrite: false, method, row);
        var file = ScoreFile.All.First(file => file.RowName == row);
        return file.ParseRow(response[valuesField], response["time"]) ?? throw CreateInvalidResponseError();
    }

    public Task WriteAsync(ScoreChange change)
    {
        if (change.Kind == ScoreChangeKind.Add)
        {
            var (medal, cell) = change.Cells.Single();
            return CallAsync(isWrite: true, "increment_medal_tally", change.Row, medal, secret, cell.Time!);
        }

        var (rome, gaul) = (change.Cells["Rome"], change.Cells["Gaul"]);
        string[] call = ["update_score_by_game", change.Row, $"{rome.Value}", $"{gaul.Value}", secret, rome.Time!];
        return CallAsync(isWrite: true, call);
    }

    public async ValueTask<Scoreboard> ReadScoreboardAsync()
    {
        var response = await CallAsync(isWrite: false, "query_board");
        try
        {
            return JsonSerializer.Deserialize<Scoreboard>($"{response["board"]}") ?? throw CreateInvalidResponseError();
        }
        catch (JsonException)
        {
            throw CreateInvalidResponseError();
        }
    }

    public void Dispose() => _peerClient.Dispose();

    private async Task<JsonObject> CallAsync(bool isWrite, params string[] call)
    {
        var request = string.Join('/', call.Select(Uri.EscapeDataString));
        var response = await _peerClient.CallAsync(database, request, mayResend: !isWrite);
        if (response is null)
        {
            var advice = isWrite
                ? "The outcome is unknown. Read the value before you retry, to see whether the update was applied."
                : "Try again later.";
            throw new RequestFailedException($"The database at {database} did not respond. {advice}");
        }

        return HttpRpcClient.IsSuccessResponse(response)
            ? response
            : throw new RequestFailedException($"{response["message"]}");
    }

    private RequestFailedException CreateInvalidResponseError() =>
        new(
            $"The database at {database} sent an invalid response. Check that the server at that address is an "
                + "Olympics database."
        );
}
