namespace Ordo.Storage;

/// <summary>Chooses the name for a file that must not replace another file.</summary>
internal static class UnusedFileName
{
    /// <summary>Returns the first of <c>NAME</c>, <c>NAME.2</c>, <c>NAME.3</c> and so on that does not exist.</summary>
    public static string Find(string name, Func<string, bool> exists)
    {
        var candidate = name;
        for (var number = 2; exists(candidate); number++)
        {
            candidate = $"{name}.{number}";
        }

        return candidate;
    }
}
