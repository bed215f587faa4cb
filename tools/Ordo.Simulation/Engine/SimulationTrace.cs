using System.Runtime.CompilerServices;

namespace Ordo.Simulation;

/// <summary>
/// Logs the events of a run, one per line. Tracing is enabled when a seed is replayed. While tracing is disabled, no
/// text is formatted, so the calls cost almost nothing.
/// </summary>
public sealed class SimulationTrace(TextWriter? sink, EventQueue events)
{
    /// <summary>Whether lines are written at all.</summary>
    public bool IsEnabled => sink is not null;

    /// <summary>Writes a line. The text is formatted only if tracing is enabled.</summary>
    public void WriteLine([InterpolatedStringHandlerArgument("")] ref TraceInterpolatedStringHandler text)
    {
        if (sink is not null)
        {
            sink.WriteLine($"{events.Now.Microseconds, 12} {text.ToStringAndClear()}");
        }
    }
}

/// <summary>Formats an interpolated string only if tracing is enabled.</summary>
[InterpolatedStringHandler]
public ref struct TraceInterpolatedStringHandler
{
    private DefaultInterpolatedStringHandler _innerHandler;

    public TraceInterpolatedStringHandler(
        int literalLength,
        int formattedCount,
        SimulationTrace trace,
        out bool isEnabled
    )
    {
        isEnabled = trace.IsEnabled;
        _innerHandler = isEnabled ? new DefaultInterpolatedStringHandler(literalLength, formattedCount) : default;
    }

    public void AppendLiteral(string text) => _innerHandler.AppendLiteral(text);

    public void AppendFormatted<T>(T value) => _innerHandler.AppendFormatted(value);

    public void AppendFormatted<T>(T value, string format) => _innerHandler.AppendFormatted(value, format);

    public string ToStringAndClear() => _innerHandler.ToStringAndClear();
}
