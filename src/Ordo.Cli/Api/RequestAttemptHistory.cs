using Ordo.CommandLine;

namespace Ordo.Cli.Api;

/// <summary>Nobody knows whether a request was done (INVARIANTS 15).</summary>
internal sealed class OutcomeUnknownException(string reason)
    : CommandException($"It is unknown whether this was done: {reason}");

/// <summary>Nobody did it, and a later attempt may find somebody who does.</summary>
internal sealed class UnavailableException(string reason) : CommandException(reason);

/// <summary>
/// What came of the attempts at one request so far, and the line that it ends with when none succeeds.
/// </summary>
internal sealed class RequestAttemptHistory(ApiRequest request)
{
    /// <summary>What kept each server from answering when it was last asked.</summary>
    private readonly Dictionary<ApiServerAddress, string> _connectionErrors = [];

    private string? _lastServerError;

    /// <summary>Whether no server has taken the request up.</summary>
    public bool AllConnectionAttemptsFailed { get; private set; } = true;

    /// <summary>Whether no server is trusted, which asking again does not mend.</summary>
    public bool AllCertificatesUntrusted =>
        !HasServerError && _connectionErrors.Values.All(error => error == HttpExchange.UntrustedCertificateError);

    public bool MayHaveBeenApplied { get; private set; }

    /// <summary>Whether a member has said why the request is not done.</summary>
    public bool HasServerError => _lastServerError is not null;

    /// <param name="serverError">The sentence of the answer; null when there is none.</param>
    public void Add(ApiServerAddress server, HttpExchangeOutcome outcome, string? serverError)
    {
        AllConnectionAttemptsFailed &= !outcome.WasRequestSent;
        MayHaveBeenApplied |=
            request.Method is not "GET" && (outcome.Response?.IsOutcomeUnknown ?? outcome.WasRequestSent);
        _lastServerError = serverError ?? _lastServerError;
        if (outcome.Response is null)
        {
            _connectionErrors[server] = outcome.ConnectionError;
        }
    }

    /// <summary>
    /// How it ended: with what a member said last, or with what befell the connections when none said anything.
    /// </summary>
    public CommandException ToException()
    {
        var message = _lastServerError
            ?? $"No answer: {string.Join("; ", FormatConnectionErrors())}. {GetConnectionErrorHint()}".TrimEnd();

        // It never says that something was not done that may have been (INVARIANTS 15).
        return MayHaveBeenApplied ? new OutcomeUnknownException(message) : new UnavailableException(message);
    }

    private string GetConnectionErrorHint() =>
        AllConnectionAttemptsFailed && _connectionErrors.Keys.All(server => !server.UsesTls)
            ? "Start a cluster with 'ordo up', or name one with --server."
            : "";

    private IEnumerable<string> FormatConnectionErrors() =>
        _connectionErrors
            .GroupBy(pair => pair.Value, pair => pair.Key)
            .Select(servers => $"{string.Join(", ", servers)} {servers.Key}");
}
