namespace Ordo.TestSupport;

/// <summary>Settings for the regular expressions in tests.</summary>
public static class RegexDefaults
{
    /// <summary>The match timeout in milliseconds. It only guards against endless backtracking.</summary>
    public const int TimeoutMs = 60_000;
}
