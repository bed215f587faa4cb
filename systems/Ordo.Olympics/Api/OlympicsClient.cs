using System.Diagnostics;
using System.Text.Json.Nodes;
using Ordo.CommandLine;

namespace Ordo.Olympics.Api;

/// <summary>A client's way to the scores: a front-end from the dispatcher, and another one when that dies.</summary>
internal sealed class OlympicsClient(string dispatcher, TextWriter output) : IAsyncDisposable
{
    private const int AttemptsBeforeWarning = 10; // Tries before it says why it waits.
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan FrontEndReassignmentInterval = TimeSpan.FromSeconds(5);

    private readonly HttpRpcClient _peerClient = new();
    private readonly SemaphoreSlim _frontEndAssignmentLock = new(1);
    private string? _frontEndAddress;
    private string? _lastPrintedLine;
    private long _frontEndAssignedAt;

    /// <summary>Asks a front-end.</summary>
    /// <param name="isIdempotent">Whether it does no harm to ask twice, when an answer is lost.</param>
    /// <returns>Null when an answer was lost and the request may have been carried out.</returns>
    public async Task<JsonObject?> CallFrontEndAsync(
        bool isIdempotent,
        CancellationToken stop,
        params string[] segments
    )
    {
        for (var attempt = 0; ; attempt++)
        {
            if (attempt == AttemptsBeforeWarning)
            {
                StandardError.WriteLine(
                    $"no dispatcher with a front-end answers at {dispatcher}; 'ordo {SystemCommand.Name} up' starts both. It tries on."
                );
            }

            if (await GetOrRenewFrontEndAddressAsync(stop) is not { } server)
            {
                await Task.Delay(RetryDelay, stop);
            }
            else if (
                await _peerClient.CallAsync(server, string.Join('/', segments.Select(Uri.EscapeDataString)), stop) is
                { } response
            )
            {
                return response;
            }
            else
            {
                Interlocked.CompareExchange(ref _frontEndAddress, null, server);
                if (!isIdempotent)
                {
                    return null;
                }
            }
        }
    }

    /// <summary>Gives the server back.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_frontEndAddress is { } server)
        {
            await _peerClient.CallAsync(dispatcher, $"releaseServer/{server}");
        }

        _peerClient.Dispose();
        _frontEndAssignmentLock.Dispose();
    }

    /// <summary>
    /// The front-end to ask; now and then another one, so that a server that comes back has clients again.
    /// </summary>
    private async Task<string?> GetOrRenewFrontEndAddressAsync(CancellationToken stop)
    {
        await _frontEndAssignmentLock.WaitAsync(stop);
        try
        {
            var previous = _frontEndAddress;
            if (previous is not null && Stopwatch.GetElapsedTime(_frontEndAssignedAt) < FrontEndReassignmentInterval)
            {
                return previous;
            }

            await (
                previous is null
                    ? PrintIfChangedAsync("Getting server")
                    : _peerClient.CallAsync(dispatcher, $"releaseServer/{previous}", stop)
            );
            _frontEndAssignedAt = Stopwatch.GetTimestamp();
            _frontEndAddress = (string?)(await _peerClient.CallAsync(dispatcher, "getServer", stop))?["server"]
                ?? previous;
            await (
                _frontEndAddress == previous
                    ? Task.CompletedTask
                    : PrintIfChangedAsync($"Server Address obtained {_frontEndAddress}")
            );
            return _frontEndAddress;
        }
        finally
        {
            _frontEndAssignmentLock.Release();
        }
    }

    private Task PrintIfChangedAsync(string line) =>
        line == _lastPrintedLine ? Task.CompletedTask : output.WriteLineAsync(_lastPrintedLine = line);
}
