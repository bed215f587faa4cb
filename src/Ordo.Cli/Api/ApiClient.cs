using System.Diagnostics;
using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Cli.Api;

/// <summary>How long a request is tried.</summary>
/// <param name="TotalIfConnectionsRefused">
/// How long when every server refuses the connection: there is no cluster, or all of it restarts.
/// </param>
/// <param name="PerAttempt">How long one server may take for a request that can be asked of another one as well.</param>
internal sealed record ApiTimeouts(
    TimeSpan Total,
    TimeSpan TotalIfConnectionsRefused,
    TimeSpan PerAttempt,
    TimeSpan DelayBetweenRetryRounds
)
{
    // A member without a leader or a majority says so after 5 s: one answer may take a little longer, and the whole two
    // of them.
    public static ApiTimeouts Default { get; } =
        new(
            TimeSpan.FromSeconds(12),
            TimeSpan.FromSeconds(0.7),
            TimeSpan.FromSeconds(5.5),
            TimeSpan.FromMilliseconds(100)
        );
}

/// <summary>Sends a request to the first member that takes it.</summary>
/// <remarks>
/// One that was not done goes to the next member; one of unknown outcome only when that is harmless (INVARIANTS 15).
/// </remarks>
internal sealed class ApiClient(IReadOnlyList<ApiServerAddress> servers, ApiTimeouts? timeouts = null)
{
    public const string InvalidResponseMessage =
        "The answer is not the JSON of an ordo member; see that --server names its API port.";

    private readonly ApiTimeouts _timeouts = timeouts ?? ApiTimeouts.Default;
    private int _preferredServerIndex; // The server that answered last: it is asked first, so that a dead one costs its time once.

    public JsonElement Send(ApiRequest request) => Send(request, out _);

    /// <summary>
    /// Sends a request that takes effect once, under its key or a new one, which the user is told when it is needed.
    /// </summary>
    public JsonElement SendWithIdempotencyKey(ApiRequest request, out string key)
    {
        key = request.IdempotencyKey ?? ApiRequest.NewIdempotencyKey();
        try
        {
            return Send(request with { IdempotencyKey = key });
        }
        catch (OutcomeUnknownException failure) when (request.IdempotencyKey is null)
        {
            throw new CommandException($"{failure.Message} Its key is {key}.");
        }
    }

    /// <summary>
    /// Sends a request until it is answered, and gives the JSON and the status of the answer, which is a success.
    /// </summary>
    /// <exception cref="CommandException">
    /// It was refused, or nobody knows what became of it; the line says which.
    /// </exception>
    public JsonElement Send(ApiRequest request, out int status)
    {
        var response = SendWithRetries(request);
        status = response.StatusCode;
        if (!response.IsSuccess)
        {
            throw new RequestRejectedException(GetErrorMessage(response), GetErrorCode(response));
        }

        if (response.Body.IsEmpty)
        {
            return default;
        }

        try
        {
            return JsonDocument.Parse(response.Body).RootElement;
        }
        catch (JsonException)
        {
            throw new CommandException(InvalidResponseMessage);
        }
    }

    private ApiResponse SendWithRetries(ApiRequest request)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var (attempts, firstIndex) = (new RequestAttemptHistory(request), _preferredServerIndex);
        for (var attempt = 0; ; attempt++)
        {
            var index = (firstIndex + attempt) % servers.Count;
            var server = servers[index];
            var outcome = SendAttempt(server, request, _timeouts.Total - Stopwatch.GetElapsedTime(startedAt));
            if (
                outcome.Response is { IsUnavailable: false } response
                && (response.IsOutcomeUnknown, request.IsIdempotent) is not (true, true)
            )
            {
                _preferredServerIndex = index;

                // A refusal says nothing of an earlier attempt, which may have done it.
                return response.IsSuccess || !attempts.MayHaveBeenApplied
                    ? response
                    : throw new OutcomeUnknownException(GetErrorMessage(response));
            }

            attempts.Add(server, outcome, outcome.Response is null ? null : GetErrorMessage(outcome.Response));
            var isEndOfRound = (attempt + 1) % servers.Count == 0;
            if (
                (outcome is { Response: null, WasRequestSent: true } && !request.IsIdempotent)
                || ShouldStopRetrying(attempts, Stopwatch.GetElapsedTime(startedAt), isEndOfRound)
            )
            {
                throw attempts.ToException();
            }

            if (isEndOfRound)
            {
                Thread.Sleep(_timeouts.DelayBetweenRetryRounds);
            }
        }
    }

    private bool ShouldStopRetrying(RequestAttemptHistory attempts, TimeSpan elapsed, bool isEndOfRound)
    {
        // Who has a reason to tell begins no round without time to see an answer: it would then know less than before.
        var shouldSkipNextRound = attempts.AllConnectionAttemptsFailed
            ? elapsed >= _timeouts.TotalIfConnectionsRefused
            : attempts.HasServerError && _timeouts.Total - elapsed < _timeouts.PerAttempt;
        return elapsed >= _timeouts.Total
            || (isEndOfRound && (shouldSkipNextRound || attempts.AllCertificatesUntrusted));
    }

    private HttpExchangeOutcome SendAttempt(ApiServerAddress server, ApiRequest request, TimeSpan remaining)
    {
        var timeout = request.IsIdempotent && _timeouts.PerAttempt < remaining ? _timeouts.PerAttempt : remaining;
        return HttpExchange.Send(server, request, timeout > TimeSpan.Zero ? timeout : TimeSpan.FromMilliseconds(1));
    }

    /// <summary>The word for programs of an answer that refuses; empty when it has none.</summary>
    private static string GetErrorCode(ApiResponse response)
    {
        try
        {
            using var problem = JsonDocument.Parse(response.Body);
            return problem.RootElement.GetPropertyDisplayText("code");
        }
        catch (JsonException)
        {
            return "";
        }
    }

    /// <summary>The one sentence of an answer that refuses (RFC 9457).</summary>
    internal static string GetErrorMessage(ApiResponse response)
    {
        try
        {
            using var problem = JsonDocument.Parse(response.Body);
            if (
                problem.RootElement.ValueKind == JsonValueKind.Object
                && (
                    problem.RootElement.TryGetProperty("detail", out var text)
                    || problem.RootElement.TryGetProperty("title", out text)
                )
            )
            {
                return text.ToString().ReplaceLineEndings(" ");
            }
        }
        catch (JsonException)
        {
            // What answers is no member; the status is all there is to tell.
        }

        return $"The server answered with status {response.StatusCode}.";
    }
}

/// <summary>The cluster refused a request, and said why in a sentence and in a word.</summary>
internal sealed class RequestRejectedException(string message, string code) : CommandException(message)
{
    public string ErrorCode { get; } = code;
}
