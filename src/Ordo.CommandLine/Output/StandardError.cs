using Ordo.Primitives;

namespace Ordo.CommandLine;

/// <summary>Tells one line on standard error, led by the program's name.</summary>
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
            // Standard error is full or gone; the exit code is all that is left to tell by.
        }
    }
}
