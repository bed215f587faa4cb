using Microsoft.Extensions.Logging;

namespace Ordo.Client.Connections;

/// <summary>Provides a fixed token, or the latest one from its file or callback. It is thread-safe.</summary>
/// <remarks>The callback is application code. It runs on the thread pool, and concurrent calls share one run.</remarks>
internal sealed partial class BearerTokenSource(OrdoClientOptions options, TimeProvider clock, ILogger logger)
{
    private readonly Func<CancellationToken, ValueTask<string>>? _provider = options.TokenProvider;
    private readonly string? _path = string.IsNullOrEmpty(options.TokenFile)
        ? null
        : Path.GetFullPath(options.TokenFile);
    private readonly TimeSpan _providerTimeout = options.Timeout;

    /// <summary>A slow callback must not make a healthy member appear to be stalled or unreachable.</summary>
    private readonly TimeSpan _maxWait = new(Math.Min(options.StallTimeout.Ticks, options.ConnectTimeout.Ticks) / 4);
    private readonly Lock _lock = new();
    private Task _refresh = Task.CompletedTask;
    private volatile string? _token = string.IsNullOrEmpty(options.Token) ? ReadFile(options.TokenFile) : options.Token;
    private volatile string? _lastError;

    public bool CanChange => _provider is not null || _path is not null;

    /// <summary>Returns null if the file has no usable token, as while it is being replaced.</summary>
    public static string? ReadFile(string? path)
    {
        try
        {
            var token = string.IsNullOrEmpty(path) ? "" : File.ReadAllText(path).Trim();
            return token.Length == 0 || token.AsSpan().ContainsAnyExceptInRange(' ', '~') ? null : token;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Returns the latest token without waiting for the callback, and refreshes it for later calls.</summary>
    public string? GetLatest()
    {
        _ = RefreshAsync();
        return _token;
    }

    /// <summary>Returns a fresh token, or the previous one if the callback is slow or fails.</summary>
    /// <exception cref="IOException">The callback has failed, and has never returned a token.</exception>
    public async ValueTask<string> GetAsync(CancellationToken cancellationToken)
    {
        var wait = _token is null ? Timeout.InfiniteTimeSpan : _maxWait;
        await RefreshAsync()
            .WaitAsync(wait, clock, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return _token ?? throw new IOException($"The TokenProvider failed. {_lastError}");
    }

    [LoggerMessage(EventId = 6, Level = LogLevel.Warning, Message = "Failed to get a token from the TokenProvider.")]
    private static partial void LogProviderFailed(ILogger logger, Exception failure);

    private Task RefreshAsync()
    {
        lock (_lock)
        {
            // The renewal of leases must work without the thread pool, so the file is read on the calling thread.
            if (ReadFile(_path) is { } token)
            {
                _token = token;
            }

            if (_provider is not null && _refresh.IsCompleted)
            {
                _refresh = DetachedExecutionContext.RunAsync(CallProviderAsync);
            }

            return _refresh;
        }
    }

    private async Task CallProviderAsync()
    {
        using var timeout = new CancellationTokenSource(_providerTimeout, clock);
        try
        {
            var token = await _provider!(timeout.Token).AsTask().WaitAsync(timeout.Token).ConfigureAwait(false);
            ArgumentException.ThrowIfNullOrWhiteSpace(token);
            _token = token.Trim();
        }
#pragma warning disable CA1031 // The previous token may still be valid, whatever the callback throws.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _lastError = failure.Message;
            LogProviderFailed(logger, failure);
        }
    }
}
