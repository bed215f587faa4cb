namespace Ordo.CommandLine;

/// <summary>
/// Says on standard error what is being done, in one line over itself; where that is no terminal, nothing.
/// </summary>
public sealed class ProgressLine : IDisposable
{
    private const string ClearLineSequence = "\r\e[K";

    private readonly bool _isEnabled = !Console.IsErrorRedirected;

    public void Show(string text)
    {
        if (_isEnabled)
        {
            Console.Error.Write($"{ClearLineSequence}{text}");
        }
    }

    public void Clear() => Show("");

    public void Dispose() => Clear();
}
