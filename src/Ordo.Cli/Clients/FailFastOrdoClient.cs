using System.Diagnostics;
using Ordo.Cli.Api;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Clients;

/// <summary>
/// The client library for verbs: when nobody listens at any server they say so at once, where a program would wait.
/// </summary>
internal sealed class FailFastOrdoClient(IReadOnlyList<ApiServer> servers) : IAsyncDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    private readonly OrdoClient _client = new(
        Credentials.CreateOrdoClientOptions(servers.Select(server => server.Url))
    );
    private bool _hasConnected;

    /// <exception cref="CommandException">
    /// It was refused, or nobody knows what became of it; the line says which.
    /// </exception>
    public async Task<IdRange> NextAsync(
        string sequence,
        int count,
        string? key,
        CancellationToken cancellation = default
    )
    {
        if (!_hasConnected)
        {
            EnsureAnyServerIsListening(servers);
        }

        try
        {
            var ids = await _client.GetSequence(sequence).NextAsync(count, key, cancellation);
            _hasConnected = true;
            return ids;
        }
        catch (OrdoException failure)
        {
            throw failure is OrdoOutcomeUnknownException
                ? new OutcomeUnknownException(failure.Message)
                : new CommandException(failure.Message);
        }
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    /// <summary>Returns as soon as one of the servers takes a connection, and throws when none does.</summary>
    public static void EnsureAnyServerIsListening(IReadOnlyList<ApiServer> servers)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var attempts = new RequestAttemptHistory(new ApiRequest("GET", ""));
        while (true)
        {
            foreach (var server in servers)
            {
                if (HttpExchange.ProbeConnection(server, ConnectTimeout) is not { } error)
                {
                    return;
                }

                attempts.Add(server, new HttpExchangeOutcome(null, WasSent: false, error), serverError: null);
            }

            if (Stopwatch.GetElapsedTime(startedAt) >= ApiTimeouts.Default.TotalIfConnectionsRefused)
            {
                throw attempts.ToException();
            }

            Thread.Sleep(ApiTimeouts.Default.RetryDelay);
        }
    }
}
