using Ordo.Primitives;

namespace Ordo.CommandLine;

/// <summary>Writes single lines to standard error, prefixed with the program name.</summary>
public static class StandardError
{
    public static void WriteLine(string line)
    {
        try
        {
            Console.Error.WriteLine($"ordo: {LineSanitizer.Sanitize(line)}");
        }
        catch (IOException)
        {
            // Standard error is not writable, so only the exit code can report a failure.
        }
    }
}
