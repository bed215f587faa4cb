using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Multicast;
using Ordo.Systems.Olympics.Registry;
using Ordo.Systems.Olympics.Scores;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Olympics.Web;

/// <summary>Serves the static files, the live status and the server controls of the web pages.</summary>
/// <param name="controlServer">
/// Kills or restarts a server (see <see cref="LocalServerController"/>). Null disables the controls.
/// </param>
internal sealed class ScoreboardEndpoints(
    IScoreStore store,
    ServerRegistry registry,
    MulticastLoop multicast,
    TimeProvider time,
    Action<string, string>? controlServer
)
{
    /// <summary>How long the status is cached. All clients share the cached status.</summary>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// The longest time that a poll waits for a status change before the server responds anyway. A web page that gets
    /// no response for much longer can therefore conclude that the server has failed.
    /// </summary>
    private static readonly TimeSpan LongPollTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The content security policy allows any HTTP host, so that a page can switch to another front end.
    /// </summary>
    private static readonly IReadOnlyDictionary<string, RequestDelegate> StaticFileHandlers =
        EmbeddedWebFiles.CreateHandlers(
            typeof(ScoreboardEndpoints).Assembly,
            prefix: "Olympics/",
            connectSources: "http:"
        );

    private readonly Lock _lock = new();
    private string _statusJson = "";
    private string _statusHash = "";
    private long _statusRefreshedAt;
    private Task _scoreboardRefreshTask = Task.CompletedTask;
    private volatile Scoreboard _scoreboard = new();
    private volatile string? _scoreStoreErrorMessage;

    /// <summary>Returns whether a request asks for a web page or another static file.</summary>
    public static bool IsStaticFileRequest(HttpRequest request) =>
        request.Path.Value is "/" or "/cacofonix" || StaticFileHandlers.ContainsKey(request.Path.Value ?? "");

    /// <summary>Returns the handler for a request of the web pages, or null for any other request.</summary>
    public RequestDelegate? FindHandler(HttpRequest request) =>
        request.Path.Value! switch
        {
            "/" => StaticFileHandlers["/scoreboard.html"],
            "/cacofonix" => StaticFileHandlers["/cacofonix.html"],
            var path when path.StartsWith("/watch/", StringComparison.Ordinal) => HandleLongPollAsync,
            var path when path.StartsWith("/server/", StringComparison.Ordinal) => HandleServerControlAsync,
            var path => StaticFileHandlers.GetValueOrDefault(path),
        };

    /// <summary>Sends the status when its version differs from the client's, or when the poll times out.</summary>
    private async Task HandleLongPollAsync(HttpContext context)
    {
        var clientVersion = context.Request.Path.Value!["/watch/".Length..];
        var start = time.GetTimestamp();
        while (GetOrRefreshStatus().Version == clientVersion && time.GetElapsedTime(start) < LongPollTimeout)
        {
            await Task.Delay(RefreshInterval, time, context.RequestAborted);
        }

        var (version, statusJson) = GetOrRefreshStatus();
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.AccessControlAllowOrigin = "*";
        await Results
            .Text($$"""{"version":"{{version}}","status":{{statusJson}}}""", "application/json")
            .ExecuteAsync(context);
    }

    /// <summary>Handles <c>POST /server/kill/ADDRESS</c> and <c>POST /server/start/ADDRESS</c>.</summary>
    private async Task HandleServerControlAsync(HttpContext context)
    {
        var segments = context.Request.Path.Value!.Split('/');
        var isAllowed =
            controlServer is not null
            && HttpMethods.IsPost(context.Request.Method)
            && segments.Length == 4
            && LocalServerController.ActionNames.Contains(segments[2])
            && registry.Read(state => state.Servers.ContainsKey(segments[3]));
        context.Response.StatusCode = isAllowed ? StatusCodes.Status202Accepted : StatusCodes.Status403Forbidden;
        context.Response.Headers.AccessControlAllowOrigin = "*";
        if (isAllowed)
        {
            controlServer!(segments[2], segments[3]);
        }

        await context.Response.CompleteAsync();
    }

    private (string Version, string StatusJson) GetOrRefreshStatus()
    {
        lock (_lock)
        {
            if (_statusRefreshedAt == 0 || time.GetElapsedTime(_statusRefreshedAt) >= RefreshInterval)
            {
                // Refresh the scores in the background without awaiting the result, because the web page must get a
                // response even while the database server hangs.
                if (_scoreboardRefreshTask.IsCompleted)
                {
                    _scoreboardRefreshTask = RefreshBoardAsync();
                }

                _statusJson = JsonSerializer.Serialize(BuildStatus(), JsonSerializerOptions.Web);
                _statusHash = $"{_statusJson.GetHashCode(StringComparison.Ordinal):x8}";
                _statusRefreshedAt = time.GetTimestamp();
            }

            return (_statusHash, _statusJson);
        }
    }

    private async Task RefreshBoardAsync()
    {
        try
        {
            _scoreboard = await store.ReadScoreboardAsync();
            _scoreStoreErrorMessage = null;
        }
        catch (RequestFailedException error)
        {
            _scoreStoreErrorMessage = error.Message;
        }
    }

    private object BuildStatus()
    {
        var raffle = multicast.Raffle;
        var board = _scoreboard;
        var (rows, lastChange) = (board.Rows, board.LastChange);
        var (servers, leader) = registry.Read(state =>
            (RegistryState.SortInRingOrder(state.Servers.Values).ToList(), state.Leader)
        );
        return new
        {
            registry.IsCurrent,
            StoreError = _scoreStoreErrorMessage,
            CanControlServers = controlServer is not null,
            Medals = ScoreService.TeamNames.ToDictionary(
                team => team,
                team => ScoreService.FormatRow(ScoreService.MedalTypes, rows.GetValueOrDefault(team)).Values
            ),
            Scores = ScoreService.SportEventNames.ToDictionary(
                eventName => eventName,
                eventName => ScoreService.FormatRow(ScoreService.TeamNames, rows.GetValueOrDefault(eventName)).Values
            ),
            LastChange = lastChange,
            Servers = servers.Select(server => new
            {
                server.Address,
                Number = server.FrontEndId,
                Tier = $"{server.Tier}",
                server.IsUnresponsive,
                Clients = server.ClientCount,
                Offset = server.ClockOffset,
                IsLeader = server.Address == leader,
            }),
            Order = new { Count = raffle?.RequestCount, RecentSenders = raffle?.RecentSenders ?? [] },
            Winners = registry.Read(state => state.Group.Winners.ToList()),
        };
    }
}
