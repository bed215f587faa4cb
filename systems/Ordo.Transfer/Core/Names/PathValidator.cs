namespace Ordo.Transfer.Core.Names;

/// <summary>Validates untrusted relative paths, so that they cannot escape the target directory.</summary>
internal static class PathValidator
{
    /// <summary>The maximum number of path components. Source trees are typically 10 to 20 levels deep.</summary>
    public const int MaxDepth = 32;

    /// <summary>
    /// The maximum length of a relative path in characters. The target directory is prepended to the path, and Linux
    /// limits the result to 4,096 bytes (PATH_MAX).
    /// </summary>
    public const int MaxPathLength = 1024;

    /// <summary>
    /// Splits a path at slashes and backslashes, and checks each component with <see cref="FileNameValidator"/>.
    /// </summary>
    /// <param name="error">The reason for a rejection, as a lowercase clause.</param>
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
            error = $"the path is longer than {MaxPathLength} characters";
        }
        else if (FileNameValidator.IsAbsolute(text))
        {
            error = "the path is absolute";
        }
        else
        {
            components = text.Split(FileNameValidator.PathSeparators.ToCharArray(), MaxDepth + 1);
            error =
                components.Length > MaxDepth
                    ? $"the path has more than {MaxDepth} components"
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
