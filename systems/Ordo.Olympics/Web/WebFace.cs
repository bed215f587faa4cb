using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Ordo.Olympics.Api;
using Ordo.Olympics.Core;
using Ordo.Olympics.Scores;
using Ordo.Systems.Hosting;

namespace Ordo.Olympics.Web;

/// <summary>
/// The scoreboard for a browser: its files, what there is to see, and the buttons of a set that runs on one machine.
/// </summary>
/// <param name="control">
/// Ends a server or starts it again (<see cref="LocalSet"/>); null where that is nobody's business.
/// </param>
internal sealed class WebFace(
    IScoreStore store,
    Registry registry,
    OrderLoop order,
    TimeProvider time,
    Action<string, string>? control
)
{
    /// <summary>How often it looks whether there is something new, once for all who watch.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(20);

    /// <summary>Whoever hears nothing for longer knows that this server is gone.</summary>
    private static readonly TimeSpan AnswerAfter = TimeSpan.FromSeconds(1);

    /// <summary>A page may go on with any front-end when its own is gone.</summary>
    private static readonly IReadOnlyDictionary<string, RequestDelegate> Files = PageFiles.Read(
        typeof(WebFace).Assembly,
        prefix: "Web/",
        connects: "http:"
    );

    private readonly Lock _gate = new();
    private string _picture = "";
    private string _version = "";
    private long _at;
    private Task _refreshing = Task.CompletedTask;
    private volatile Scoreboard _board = new();
    private volatile string? _storeError;

    /// <summary>Returns whether a request is for one of the static files of the pages.</summary>
    public static bool IsPageFile(HttpRequest request) =>
        request.Path.Value is "/" or "/cacofonix" || Files.ContainsKey(request.Path.Value ?? "");

    /// <summary>What answers a request of a browser; null where it is none.</summary>
    public RequestDelegate? Find(HttpRequest request) =>
        request.Path.Value! switch
        {
            "/" => Files["/scoreboard.html"],
            "/cacofonix" => Files["/cacofonix.html"],
            var path when path.StartsWith("/watch/", StringComparison.Ordinal) => WatchAsync,
            var path when path.StartsWith("/server/", StringComparison.Ordinal) => PressAsync,
            var path => Files.GetValueOrDefault(path),
        };

    /// <summary>Answers with what there is as soon as it is another version than the asker has.</summary>
    private async Task WatchAsync(HttpContext context)
    {
        var seen = context.Request.Path.Value!["/watch/".Length..];
        var start = time.GetTimestamp();
        while (Look().Version == seen && time.GetElapsedTime(start) < AnswerAfter)
        {
            await Task.Delay(Pace, time, context.RequestAborted);
        }

        var (version, picture) = Look();
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.AccessControlAllowOrigin = "*";
        await Results
            .Text($$"""{"version":"{{version}}","picture":{{picture}}}""", "application/json")
            .ExecuteAsync(context);
    }

    /// <summary>Somebody has pressed a button: <c>POST /server/kill/ADDRESS</c>, or <c>start</c>.</summary>
    private async Task PressAsync(HttpContext context)
    {
        var words = context.Request.Path.Value!.Split('/');
        var isMeant =
            control is not null
            && HttpMethods.IsPost(context.Request.Method)
            && words.Length == 4
            && LocalSet.Words.Contains(words[2])
            && registry.Read(all => all.All.ContainsKey(words[3]));
        context.Response.StatusCode = isMeant ? StatusCodes.Status202Accepted : StatusCodes.Status403Forbidden;
        context.Response.Headers.AccessControlAllowOrigin = "*";
        if (isMeant)
        {
            control!(words[2], words[3]);
        }

        await context.Response.CompleteAsync();
    }

    private (string Version, string Picture) Look()
    {
        lock (_gate)
        {
            if (_at == 0 || time.GetElapsedTime(_at) >= Pace)
            {
                // The page must get its response even while the database hangs, so nothing waits for this.
                if (_refreshing.IsCompleted)
                {
                    _refreshing = RefreshBoardAsync();
                }

                _picture = JsonSerializer.Serialize(Draw(), JsonSerializerOptions.Web);
                _version = $"{_picture.GetHashCode(StringComparison.Ordinal):x8}";
                _at = time.GetTimestamp();
            }

            return (_version, _picture);
        }
    }

    private async Task RefreshBoardAsync()
    {
        try
        {
            _board = await store.ReadBoardAsync();
            _storeError = null;
        }
        catch (RequestException error)
        {
            _storeError = error.Message;
        }
    }

    private object Draw()
    {
        var (taken, winners) = order.Log;
        var agreed = order.Raffle;
        var board = _board;
        var (rows, newest) = (board.Rows, board.Newest);
        var (servers, leader) = registry.Read(all => (Servers.InOrder(all.All.Values).ToList(), all.Leader));
        return new
        {
            registry.IsCurrent,
            StoreError = _storeError,
            HasButtons = control is not null,
            Medals = Games.Teams.ToDictionary(
                team => team,
                team => Games.Show(Games.Medals, rows.GetValueOrDefault(team)).Values
            ),
            Scores = Games.Events.ToDictionary(
                game => game,
                game => Games.Show(Games.Teams, rows.GetValueOrDefault(game)).Values
            ),
            Newest = newest,
            Servers = servers.Select(server => new
            {
                server.Address,
                server.Number,
                Tier = $"{server.Tier}",
                server.IsSilent,
                server.Clients,
                server.Offset,
                Leads = server.Address == leader,
            }),
            Orders = new[]
            {
                new { agreed?.Count, Latest = agreed?.Latest.ToArray() ?? [] },
                new { Count = (long?)taken.Count, Latest = taken.Latest.ToArray() },
            },
            Raffle = order.FollowsCluster ? 1 : 0,
            Winners = winners,
        };
    }
}
