using System.Diagnostics;
using Ordo.Cli.Api;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Clients;

/// <summary>
/// The client library for verbs: when nobody listens at any server they say so at once, where a program would wait.
/// </summary>
internal sealed class FailFastOrdoClient(IReadOnlyList<ApiServerAddress> servers) : IAsyncDisposable
{
    private static readonly TimeSpan ConnectionProbeTimeout = TimeSpan.FromSeconds(2);

    private readonly OrdoClient _client = new(
        ClientCredentials.CreateOrdoClientOptions(servers.Select(server => server.Url))
    );
    private bool _hasReceivedIds;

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
        if (!_hasReceivedIds)
        {
            EnsureAnyServerIsListening(servers);
        }

        try
        {
            var ids = await _client.GetSequence(sequence).NextAsync(count, key, cancellation);
            _hasReceivedIds = true;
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
    public static void EnsureAnyServerIsListening(IReadOnlyList<ApiServerAddress> servers)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var attempts = new RequestAttemptHistory(new ApiRequest("GET", ""));
        while (true)
        {
            foreach (var server in servers)
            {
                if (HttpExchange.ProbeConnection(server, ConnectionProbeTimeout) is not { } error)
                {
                    return;
                }

                attempts.Add(server, new HttpExchangeOutcome(null, WasRequestSent: false, error), serverError: null);
            }

            if (Stopwatch.GetElapsedTime(startedAt) >= ApiTimeouts.Default.TotalIfConnectionsRefused)
            {
                throw attempts.ToException();
            }

            Thread.Sleep(ApiTimeouts.Default.DelayBetweenRetryRounds);
        }
    }
}
