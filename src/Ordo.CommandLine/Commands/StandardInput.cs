namespace Ordo.CommandLine;

/// <summary>Standard input as text.</summary>
public static class StandardInput
{
    private static readonly Lazy<TextReader> LazyReader = new(Open);

    /// <summary>
    /// Use this instead of <see cref="Console.In"/>, which does not recognize the byte order mark that spreadsheets and
    /// PowerShell write at the start of a file or pipe.
    /// </summary>
    public static TextReader Reader => LazyReader.Value;

    private static TextReader Open()
    {
        if (!Console.IsInputRedirected)
        {
            return Console.In;
        }

        var stream = Console.OpenStandardInput();
        return TextReader.Synchronized(new StreamReader(stream, detectEncodingFromByteOrderMarks: true));
    }
}
