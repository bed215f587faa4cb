using Ordo.CommandLine;

namespace Ordo.Cli.Api;

/// <summary>Nobody knows whether a request was done (PROMISES 15).</summary>
internal sealed class OutcomeUnknownException(string reason)
    : CommandException($"It is unknown whether this was done: {reason}");

/// <summary>Nobody did it, and a later attempt may find somebody who does.</summary>
internal sealed class UnavailableException(string reason) : CommandException(reason);

/// <summary>
/// What came of the attempts at one request so far, and the line that it ends with when none succeeds.
/// </summary>
internal sealed class ApiHistory(ApiRequest request)
{
    /// <summary>What kept each server from answering when it was last asked.</summary>
    private readonly Dictionary<ApiServer, string> _troubles = [];

    private string? _reason;

    /// <summary>Whether no server has taken the request up.</summary>
    public bool AllRefused { get; private set; } = true;

    /// <summary>Whether no server is trusted, which asking again does not mend.</summary>
    public bool AllUntrusted => !HasReason && _troubles.Values.All(trouble => trouble == HttpExchange.Untrusted);

    public bool MayBeDone { get; private set; }

    /// <summary>Whether a member has said why the request is not done.</summary>
    public bool HasReason => _reason is not null;

    /// <param name="reason">The sentence of the answer; null when there is none.</param>
    public void Add(ApiServer server, ExchangeOutcome outcome, string? reason)
    {
        AllRefused &= !outcome.WasSent;
        MayBeDone |= request.Method is not "GET" && (outcome.Answer?.IsUnknown ?? outcome.WasSent);
        _reason = reason ?? _reason;
        if (outcome.Answer is null)
        {
            _troubles[server] = outcome.Trouble;
        }
    }

    /// <summary>
    /// How it ended: with what a member said last, or with what befell the connections when none said anything.
    /// </summary>
    public CommandException Failure()
    {
        var said = _reason ?? $"No answer: {string.Join("; ", Troubles())}. {Advice()}".TrimEnd();

        // It never says that something was not done that may have been (PROMISES 15).
        return MayBeDone ? new OutcomeUnknownException(said) : new UnavailableException(said);
    }

    private string Advice() =>
        AllRefused && _troubles.Keys.All(server => !server.IsSecure)
            ? "Start a cluster with 'ordo up', or name one with --server."
            : "";

    private IEnumerable<string> Troubles() =>
        _troubles.GroupBy(one => one.Value, one => one.Key).Select(same => $"{string.Join(", ", same)} {same.Key}");
}
