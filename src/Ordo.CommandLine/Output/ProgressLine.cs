namespace Ordo.CommandLine;

/// <summary>
/// Says on standard error what is being done, in one line over itself; where that is no terminal, nothing.
/// </summary>
public sealed class ProgressLine : IDisposable
{
    private const string ToLineStart = "\r\e[K";

    private readonly bool _isShown = !Console.IsErrorRedirected;

    public void Show(string what)
    {
        if (_isShown)
        {
            Console.Error.Write($"{ToLineStart}{what}");
        }
    }

    public void Clear() => Show("");

    public void Dispose() => Clear();
}
