using System.Diagnostics;
using System.Text.Json.Nodes;
using Ordo.CommandLine;

namespace Ordo.Olympics.Api;

/// <summary>A client's way to the scores: a front-end from the dispatcher, and another one when that dies.</summary>
internal sealed class GamesClient(string dispatcher, TextWriter output) : IAsyncDisposable
{
    private const int Patience = 10; // Tries before it says why it waits.
    private static readonly TimeSpan TryAgainAfter = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(5);

    private readonly Peers _peers = new();
    private readonly SemaphoreSlim _gate = new(1);
    private string? _server;
    private string? _said;
    private long _led;

    /// <summary>Asks a front-end.</summary>
    /// <param name="mayRepeat">Whether it does no harm to ask twice, when an answer is lost.</param>
    /// <returns>Null when an answer was lost and the request may have been carried out.</returns>
    public async Task<JsonObject?> AskAsync(bool mayRepeat, CancellationToken stop, params string[] words)
    {
        for (var tries = 0; ; tries++)
        {
            if (tries == Patience)
            {
                ErrorLine.Tell(
                    $"no dispatcher with a front-end answers at {dispatcher}; 'ordo {SystemVerb.Name} up' starts both. It tries on."
                );
            }

            if (await GetServerAsync(stop) is not { } server)
            {
                await Task.Delay(TryAgainAfter, stop);
            }
            else if (
                await _peers.AskAsync(server, string.Join('/', words.Select(Uri.EscapeDataString)), stop) is { } answer
            )
            {
                return answer;
            }
            else
            {
                Interlocked.CompareExchange(ref _server, null, server);
                if (!mayRepeat)
                {
                    return null;
                }
            }
        }
    }

    /// <summary>Gives the server back.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_server is { } server)
        {
            await _peers.AskAsync(dispatcher, $"releaseServer/{server}");
        }

        _peers.Dispose();
        _gate.Dispose();
    }

    /// <summary>
    /// The front-end to ask; now and then another one, so that a server that comes back has clients again.
    /// </summary>
    private async Task<string?> GetServerAsync(CancellationToken stop)
    {
        await _gate.WaitAsync(stop);
        try
        {
            var before = _server;
            if (before is not null && Stopwatch.GetElapsedTime(_led) < LookAgainAfter)
            {
                return before;
            }

            await (
                before is null
                    ? SayOnceAsync("Getting server")
                    : _peers.AskAsync(dispatcher, $"releaseServer/{before}", stop)
            );
            _led = Stopwatch.GetTimestamp();
            _server = (string?)(await _peers.AskAsync(dispatcher, "getServer", stop))?["server"] ?? before;
            await (_server == before ? Task.CompletedTask : SayOnceAsync($"Server Address obtained {_server}"));
            return _server;
        }
        finally
        {
            _gate.Release();
        }
    }

    private Task SayOnceAsync(string line) => line == _said ? Task.CompletedTask : output.WriteLineAsync(_said = line);
}
