using System.Diagnostics;
using System.Text.Json.Nodes;
using Ordo.CommandLine;

namespace Ordo.Olympics.Api;

/// <summary>Calls the front end that the dispatcher assigns, and switches to another if it fails.</summary>
internal sealed class OlympicsClient(string dispatcher, TextWriter output) : IAsyncDisposable
{
    private const int AttemptsBeforeWarning = 10;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan FrontEndReassignmentInterval = TimeSpan.FromSeconds(5);

    private readonly HttpRpcClient _peerClient = new();
    private readonly SemaphoreSlim _frontEndAssignmentLock = new(1);
    private string? _frontEndAddress;
    private string? _lastPrintedLine;
    private long _frontEndAssignedAt;

    /// <summary>Calls the assigned front end, and waits for one if none is available.</summary>
    /// <param name="isIdempotent">Whether the request can safely be repeated if its response is lost.</param>
    /// <returns>The response, or null if the outcome of a request that is not idempotent is unknown.</returns>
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
                    $"Cannot reach a front end through the dispatcher at {dispatcher}. Retrying. "
                        + $"To start the servers, run 'ordo {SystemCommand.Name} up'."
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

    /// <summary>Tells the dispatcher that this client no longer uses its assigned front end.</summary>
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
    /// Returns the assigned front end. The assignment is renewed periodically, so that a restarted front end gets
    /// clients again.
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
