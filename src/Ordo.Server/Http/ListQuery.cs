namespace Ordo.Server.Http;

/// <summary>The query parameters that select part of a list of sequences, topics or locks.</summary>
internal sealed record ListQuery(string? After, long? Limit, string? Prefix, string? Contains)
{
    public const string PrefixHelp = "Lists only the names that start with this text.";

    public const string ContainsHelp = "Lists only the names that contain this text, ignoring case.";

    public bool MatchesSearch(string name) => name.Contains(Contains ?? "", StringComparison.OrdinalIgnoreCase);
}
