using Ordo.Primitives;

namespace Ordo.CommandLine;

/// <summary>Tells one line on standard error, led by the program's name.</summary>
public static class ErrorLine
{
    public static void Tell(string line)
    {
        try
        {
            Console.Error.WriteLine($"ordo: {PlainLine.Of(line)}");
        }
        catch (IOException)
        {
            // Standard error is full or gone; the exit code is all that is left to tell by.
        }
    }
}
