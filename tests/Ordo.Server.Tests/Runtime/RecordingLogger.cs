using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Records log messages so that tests can inspect them or wait for them.</summary>
internal sealed class RecordingLogger : ILoggerFactory, ILoggerProvider, ILogger
{
    private readonly Lock _lock = new();
    private readonly List<(LogLevel Level, string Text)> _entries = [];
    private readonly Channel<bool> _entryAddedSignalChannel = Channel.CreateUnbounded<bool>();

    /// <summary>Returns the messages at or above the given level.</summary>
    public IReadOnlyList<string> GetMessages(LogLevel minLevel)
    {
        lock (_lock)
        {
            return [.. _entries.Where(line => line.Level >= minLevel).Select(line => line.Text)];
        }
    }

    /// <summary>
    /// Waits for a message at or above the given level that contains the text. Only one caller may wait at a time.
    /// </summary>
    public async Task WaitForMessageAsync(LogLevel minLevel, string text)
    {
        while (!GetMessages(minLevel).Any(line => line.Contains(text, StringComparison.Ordinal)))
        {
            await _entryAddedSignalChannel
                .Reader.ReadAsync(TestContext.Current.CancellationToken)
                .AsTask()
                .WaitAsync(Eventually.DefaultTimeout);
        }
    }

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        lock (_lock)
        {
            _entries.Add((logLevel, formatter(state, exception)));
        }

        _entryAddedSignalChannel.Writer.TryWrite(true);
    }

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() { }
}
