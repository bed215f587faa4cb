using System.Diagnostics;
using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Cli.Api;

/// <summary>How long a request is tried.</summary>
/// <param name="Refused">
/// How long when every server refuses the connection: there is no cluster, or all of it restarts.
/// </param>
/// <param name="Answer">How long one server may take for a request that can be asked of another one as well.</param>
internal sealed record ApiLimits(TimeSpan Whole, TimeSpan Refused, TimeSpan Answer, TimeSpan Pause)
{
    // A member without a leader or a majority says so after 5 s: one answer may take a little longer, and the whole two
    // of them.
    public static ApiLimits Usual { get; } =
        new(
            TimeSpan.FromSeconds(12),
            TimeSpan.FromSeconds(0.7),
            TimeSpan.FromSeconds(5.5),
            TimeSpan.FromMilliseconds(100)
        );
}

/// <summary>Sends a request to the first member that takes it.</summary>
/// <remarks>
/// One that was not done goes to the next member; one of unknown outcome only when that is harmless (PROMISES 15).
/// </remarks>
internal sealed class ApiClient(IReadOnlyList<ApiServer> servers, ApiLimits? limits = null)
{
    public const string NoMember =
        "The answer is not the JSON of an ordo member; see that --server names its API port.";

    private readonly ApiLimits _limits = limits ?? ApiLimits.Usual;
    private int _first; // The server that answered last: it is asked first, so that a dead one costs its time once.

    public JsonElement Send(ApiRequest request) => Send(request, out _);

    /// <summary>
    /// Sends a request that takes effect once, under its key or a new one, which the user is told when it is needed.
    /// </summary>
    public JsonElement SendOnce(ApiRequest request, out string key)
    {
        key = request.Key ?? ApiRequest.OwnKey();
        try
        {
            return Send(request with { Key = key });
        }
        catch (OutcomeUnknownException failure) when (request.Key is null)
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
        var answer = Answer(request);
        status = answer.Status;
        if (!answer.IsSuccess)
        {
            throw new RefusedException(Problem(answer), CodeOf(answer));
        }

        if (answer.Body.IsEmpty)
        {
            return default;
        }

        try
        {
            return JsonDocument.Parse(answer.Body).RootElement;
        }
        catch (JsonException)
        {
            throw new CommandException(NoMember);
        }
    }

    private ApiAnswer Answer(ApiRequest request)
    {
        var started = Stopwatch.GetTimestamp();
        var (history, first) = (new ApiHistory(request), _first);
        for (var attempt = 0; ; attempt++)
        {
            var at = (first + attempt) % servers.Count;
            var server = servers[at];
            var outcome = Try(server, request, _limits.Whole - Stopwatch.GetElapsedTime(started));
            if (
                outcome.Answer is { IsNotDone: false } answer
                && (answer.IsUnknown, request.IsRepeatable) is not (true, true)
            )
            {
                _first = at;

                // A refusal says nothing of an earlier attempt, which may have done it.
                return answer.IsSuccess || !history.MayBeDone
                    ? answer
                    : throw new OutcomeUnknownException(Problem(answer));
            }

            history.Add(server, outcome, outcome.Answer is null ? null : Problem(outcome.Answer));
            var isRound = (attempt + 1) % servers.Count == 0;
            if (
                (outcome is { Answer: null, WasSent: true } && !request.IsRepeatable)
                || IsOver(history, Stopwatch.GetElapsedTime(started), isRound)
            )
            {
                throw history.Failure();
            }

            if (isRound)
            {
                Thread.Sleep(_limits.Pause);
            }
        }
    }

    private bool IsOver(ApiHistory history, TimeSpan elapsed, bool isRound)
    {
        // Who has a reason to tell begins no round without time to see an answer: it would then know less than before.
        var isRoundTooMany = history.AllRefused
            ? elapsed >= _limits.Refused
            : history.HasReason && _limits.Whole - elapsed < _limits.Answer;
        return elapsed >= _limits.Whole || (isRound && (isRoundTooMany || history.AllUntrusted));
    }

    private ExchangeOutcome Try(ApiServer server, ApiRequest request, TimeSpan left)
    {
        var most = request.IsRepeatable && _limits.Answer < left ? _limits.Answer : left;
        return HttpExchange.Send(server, request, most > TimeSpan.Zero ? most : TimeSpan.FromMilliseconds(1));
    }

    /// <summary>The word for programs of an answer that refuses; empty when it has none.</summary>
    private static string CodeOf(ApiAnswer answer)
    {
        try
        {
            using var problem = JsonDocument.Parse(answer.Body);
            return problem.RootElement.Text("code");
        }
        catch (JsonException)
        {
            return "";
        }
    }

    /// <summary>The one sentence of an answer that refuses (RFC 9457).</summary>
    internal static string Problem(ApiAnswer answer)
    {
        try
        {
            using var problem = JsonDocument.Parse(answer.Body);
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

        return $"The server answered with status {answer.Status}.";
    }
}

/// <summary>The cluster refused a request, and said why in a sentence and in a word.</summary>
internal sealed class RefusedException(string line, string code) : CommandException(line)
{
    public string Code { get; } = code;
}
