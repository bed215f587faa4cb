using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Ordo.Client.Hosting;

/// <summary>Provides the nodes of a subtree as settings, and reads the whole subtree again after each change.</summary>
/// <remarks>
/// One loop replaces the settings and runs the change callbacks. The settings therefore never return to an older state,
/// and do not change while a callback binds options.
/// </remarks>
internal sealed partial class TreeConfigurationProvider(
    INode subtree,
    bool isOptional,
    TimeProvider clock,
    ILogger logger
) : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _disposal = new();
    private bool _isWatching;
    private bool _isDisposed;

    /// <summary>Reads the settings and starts the watch. Later calls leave the reloading to that watch.</summary>
    public override void Load()
    {
        if (_isWatching)
        {
            return;
        }

        var stopping = _disposal.Token;
        try
        {
#pragma warning disable VSTHRD002 // Load is synchronous. The read runs on the thread pool, so it cannot deadlock.
            var nodes = Task.Run(() => subtree.GetSubtreeAsync(stopping), stopping).GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
            if (nodes.Count == 0 && !isOptional)
            {
                throw new OrdoRejectedException(
                    OrdoErrorCode.NodeNotFound,
                    $"The configuration node '{subtree.Path}' does not exist. Create it, or make the source optional."
                );
            }

            Data = ToSettings(nodes);
        }
        catch (OrdoException failure) when (isOptional)
        {
            LogLoadFailed(logger, subtree.Path, failure);
        }

        _isWatching = true;
        _ = DetachedExecutionContext.RunAsync(() => WatchUntilDisposedAsync(stopping));
    }

    public void Dispose()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            _disposal.Cancel();
            _disposal.Dispose();
        }
    }

    [LoggerMessage(
        EventId = 30,
        Level = LogLevel.Warning,
        Message = "Failed to load the configuration from {Path}. Retrying."
    )]
    private static partial void LogLoadFailed(ILogger logger, string path, Exception failure);

    [LoggerMessage(
        EventId = 31,
        Level = LogLevel.Error,
        Message = "A callback failed after the configuration in {Path} changed."
    )]
    private static partial void LogCallbackFailed(ILogger logger, string path, Exception failure);

    private async Task WatchUntilDisposedAsync(CancellationToken stopping)
    {
        while (true)
        {
            try
            {
                await ReloadAfterEachChangeAsync(stopping).ConfigureAwait(false);
            }
            catch (OrdoException failure)
            {
                LogLoadFailed(logger, subtree.Path, failure);
                await Task.Delay(RetryDelay, clock, stopping).ConfigureAwait(false);
            }
            catch (ObjectDisposedException)
            {
                return; // The application has disposed the client.
            }
        }
    }

    private async Task ReloadAfterEachChangeAsync(CancellationToken stopping)
    {
        long loadedPosition = 0;
        var watch = subtree.WatchAsync(recursive: true, afterPosition: null, stopping);
        await foreach (var changeSet in watch.ConfigureAwait(false))
        {
            // After a burst of changes, one read covers all of them.
            if (changeSet.Missed || changeSet.Position > loadedPosition)
            {
                var nodes = await subtree.GetSubtreeAsync(stopping).ConfigureAwait(false);
                loadedPosition = nodes is [var root, ..] ? root.Position : changeSet.Position;
                ReplaceIfChanged(ToSettings(nodes));
            }
        }
    }

    private void ReplaceIfChanged(Dictionary<string, string?> settings)
    {
        if (settings.Count == Data.Count && settings.All(Data.Contains))
        {
            return;
        }

        Data = settings;
        try
        {
            OnReload();
        }
        catch (AggregateException failure)
        {
            // For example, the new options are invalid. Keep watching, so that a correction takes effect.
            LogCallbackFailed(logger, subtree.Path, failure);
        }
    }

    private Dictionary<string, string?> ToSettings(IReadOnlyList<NodeInfo> nodes)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);

        // The root has no key, and a parent without data is only a section.
        foreach (var node in nodes.Skip(1).Where(node => !node.Data.IsEmpty || node.Metadata.ChildCount == 0))
        {
            var names = node.Path[subtree.Path.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries);
            settings[ConfigurationPath.Combine(names)] = DecodeValue(node.Data);
        }

        return settings;
    }

    /// <summary>
    /// Decodes data as <c>AddKeyPerFile</c> decodes a file, without a byte order mark and one final newline. Both LF
    /// and CRLF count as a newline, because applications on different operating systems share the tree.
    /// </summary>
    private static string DecodeValue(ReadOnlyMemory<byte> data)
    {
        using var reader = new StreamReader(new MemoryStream(data.ToArray()), Encoding.UTF8);
        return reader.ReadToEnd() switch
        {
            [.. var line, '\r', '\n'] => line,
            [.. var line, '\n'] => line,
            var text => text,
        };
    }
}
