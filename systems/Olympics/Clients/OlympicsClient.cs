using System.Diagnostics;
using System.Text.Json.Nodes;
using Ordo.CommandLine;
using Ordo.Systems.Olympics.Api;

namespace Ordo.Systems.Olympics.Clients;

/// <summary>Calls the front end that the dispatcher assigns, and switches to another if it fails.</summary>
/// <param name="timeoutSeconds">How long a server may take to respond before it counts as failed.</param>
internal sealed class OlympicsClient(string dispatcher, Action<string> print, double timeoutSeconds = 1)
    : IAsyncDisposable
{
    private const int AttemptsBeforeWarning = 10;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan FrontEndReassignmentInterval = TimeSpan.FromSeconds(5);

    private readonly HttpRpcClient _peerClient = new(timeoutSeconds);
    private readonly SemaphoreSlim _frontEndAssignmentLock = new(1);
    private string? _frontEndAddress;
    private string? _lastPrintedLine;
    private long _frontEndAssignedAt;

    /// <summary>The assigned front end, or null if there is none.</summary>
    public string? FrontEndAddress => _frontEndAddress;

    public Task<JsonObject?> GetMedalTallyAsync(string team, CancellationToken stop) =>
        CallFrontEndAsync(isIdempotent: true, stop, "getMedalTally", team);

    public Task<JsonObject?> GetScoreAsync(string eventName, CancellationToken stop) =>
        CallFrontEndAsync(isIdempotent: true, stop, "getScore", eventName);

    public Task<JsonObject?> SetScoreAsync(
        string eventName,
        string rome,
        string gaul,
        string secret,
        CancellationToken stop
    ) => CallFrontEndAsync(isIdempotent: true, stop, "setScore", eventName, rome, gaul, secret);

    /// <summary>Adds a medal. Returns null if the outcome is unknown.</summary>
    public Task<JsonObject?> AddMedalAsync(string team, string medal, string secret, CancellationToken stop) =>
        CallFrontEndAsync(isIdempotent: false, stop, "incrementMedalTally", team, medal, secret);

    /// <summary>Calls the assigned front end, and waits for one if none is available.</summary>
    /// <param name="isIdempotent">Whether the request can safely be repeated if its response is lost.</param>
    /// <returns>The response, or null if the outcome of a request that is not idempotent is unknown.</returns>
    private async Task<JsonObject?> CallFrontEndAsync(
        bool isIdempotent,
        CancellationToken stop,
        params string[] segments
    )
    {
        var request = string.Join('/', segments.Select(Uri.EscapeDataString));
        for (var attempt = 0; ; attempt++)
        {
            if (attempt == AttemptsBeforeWarning)
            {
                StandardError.WriteLine(
                    $"Cannot reach a front end through the dispatcher at {dispatcher}. Retrying. "
                        + $"To start the servers, run 'ordo systems olympics up'."
                );
            }

            if (await GetOrRenewFrontEndAddressAsync(stop) is not { } server)
            {
                await Task.Delay(RetryDelay, stop);
            }
            else if (await _peerClient.CallAsync(server, request, mayResend: isIdempotent, stop) is { } response)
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

            if (previous is null)
            {
                PrintIfChanged("Getting server");
            }
            else
            {
                await _peerClient.CallAsync(dispatcher, $"releaseServer/{previous}", stop);
            }

            _frontEndAssignedAt = Stopwatch.GetTimestamp();
            _frontEndAddress = (string?)(await _peerClient.CallAsync(dispatcher, "getServer", stop))?["server"]
                ?? previous;
            if (_frontEndAddress != previous)
            {
                PrintIfChanged($"Server Address obtained {_frontEndAddress}");
            }

            return _frontEndAddress;
        }
        finally
        {
            _frontEndAssignmentLock.Release();
        }
    }

    private void PrintIfChanged(string line)
    {
        if (line != _lastPrintedLine)
        {
            _lastPrintedLine = line;
            print(line);
        }
    }
}
