using System.Runtime.CompilerServices;

namespace Ordo.Simulation;

/// <summary>
/// The story of a run, one line per thing that happened. It is written when a failing seed is replayed; otherwise it
/// costs one comparison per line.
/// </summary>
public sealed class SimulationTrace(TextWriter? sink, EventQueue events)
{
    /// <summary>Whether lines are written at all.</summary>
    public bool IsEnabled => sink is not null;

    /// <summary>Writes a line; its text is put together only when the trace is on.</summary>
    public void WriteLine([InterpolatedStringHandlerArgument("")] ref TraceInterpolatedStringHandler text)
    {
        if (sink is not null)
        {
            sink.WriteLine($"{events.Now.Microseconds, 12} {text.ToStringAndClear()}");
        }
    }
}

/// <summary>Text that is put together only when there is a trace to write it to.</summary>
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
