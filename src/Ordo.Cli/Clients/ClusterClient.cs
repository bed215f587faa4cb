using System.Diagnostics;
using Ordo.Cli.Api;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Clients;

/// <summary>
/// The client library for verbs: when nobody listens at any server they say so at once, where a program would wait.
/// </summary>
internal sealed class ClusterClient(IReadOnlyList<ApiServer> servers) : IAsyncDisposable
{
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(2);

    private readonly OrdoClient _client = new(Credentials.Options(servers.Select(server => server.Url)));
    private bool _hasAnswered;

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
        if (!_hasAnswered)
        {
            EnsureListening(servers);
        }

        try
        {
            var ids = await _client.Sequence(sequence).NextAsync(count, key, cancellation);
            _hasAnswered = true;
            return ids;
        }
        catch (OrdoException failure)
        {
            throw failure is OrdoUnknownException
                ? new OutcomeUnknownException(failure.Message)
                : new CommandException(failure.Message);
        }
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    /// <summary>Returns as soon as one of the servers takes a connection, and throws when none does.</summary>
    public static void EnsureListening(IReadOnlyList<ApiServer> servers)
    {
        var started = Stopwatch.GetTimestamp();
        var history = new ApiHistory(new ApiRequest("GET", ""));
        while (true)
        {
            foreach (var server in servers)
            {
                if (HttpExchange.TroubleToConnect(server, ConnectLimit) is not { } trouble)
                {
                    return;
                }

                history.Add(server, new ExchangeOutcome(null, WasSent: false, trouble), reason: null);
            }

            if (Stopwatch.GetElapsedTime(started) >= ApiLimits.Usual.Refused)
            {
                throw history.Failure();
            }

            Thread.Sleep(ApiLimits.Usual.Pause);
        }
    }
}
