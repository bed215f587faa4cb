namespace Ordo.Transfer.Core.Names;

/// <summary>
/// What a stranger may call a file in a folder: a path of a few components that stays below the directory it is put in.
/// </summary>
internal static class PathValidator
{
    /// <summary>Components of one path. Trees of sources are some 10 to 20 deep.</summary>
    public const int MaxDepth = 32;

    /// <summary>The longest path: with the directory before it, systems take 4096 bytes (PATH_MAX).</summary>
    public const int MaxPathLength = 1024;

    /// <summary>Cuts a path into its components.</summary>
    /// <param name="text">What the network brought; components are separated by <c>/</c> or <c>\</c>.</param>
    /// <param name="components">At least one; each is a name that <see cref="FileNameValidator"/> takes.</param>
    /// <param name="error">Why it is no such path, as the end of a sentence.</param>
    /// <param name="allowHidden">Whether a component may begin with a dot.</param>
    public static bool TryValidateAndSplit(
        string text,
        out string[] components,
        out string error,
        bool allowHidden = false
    )
    {
        components = [];
        error = "";
        if (text.Length > MaxPathLength)
        {
            error = $"it is longer than {MaxPathLength} characters";
        }
        else if (FileNameValidator.IsAbsolute(text))
        {
            error = "it begins at the root";
        }
        else
        {
            components = text.Split(FileNameValidator.PathSeparators.ToCharArray(), MaxDepth + 1);
            error =
                components.Length > MaxDepth
                    ? $"it is deeper than {MaxDepth} folders"
                    : ValidateComponents(components, allowHidden);
        }

        return error.Length == 0;
    }

    private static string ValidateComponents(string[] components, bool allowHidden)
    {
        foreach (var component in components)
        {
            if (FileNameValidator.Validate(component, allowHidden) is { } error)
            {
                return error;
            }
        }

        return "";
    }
}
