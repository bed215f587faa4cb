using Ordo.Cli.Clients;
using Ordo.Cli.Contexts;
using Ordo.Cli.Locks;
using Ordo.Server.Options;

namespace Ordo.Cli;

/// <summary>Finds environment variables that start with <c>ORDO_</c> and have no effect.</summary>
/// <remarks>
/// An unknown key in a configuration file is an error. An unknown variable causes only a warning, because scripts and
/// other programs share the environment. A warning never contains the variable's value, which may be a secret.
/// </remarks>
internal static class EnvironmentVariableChecker
{
    private const string Prefix = "ORDO_";

    /// <summary>.NET maps environment variables with this prefix to the configuration section <c>Ordo</c>.</summary>
    private const string DotNetConfigurationPrefix = "ORDO__";

    /// <summary>The maximum number of character edits for a name to count as a misspelling of a known name.</summary>
    private const int MaxEditDistance = 2;

    /// <summary>
    /// The environment variables that CLI commands read or set. Variables that configure a member are not listed here.
    /// </summary>
    private static readonly string[] KnownCliVariableNames =
    [
        ConnectionResolver.ContextVariable,
        ConnectionResolver.ServerVariable,
        ConnectionResolver.TokenVariable,
        ConnectionResolver.AllowInsecureTokenVariable,
        ConnectionResolver.CaVariable,
        ConnectionResolver.CertificateVariable,
        ConnectionResolver.CertificateKeyVariable,
        ContextFile.PathVariable,
        LockedCommandRunner.TokenVariable,
        LockedCommandRunner.FenceVariable,
    ];

    /// <summary>Returns one warning for each variable that is probably a mistake.</summary>
    /// <param name="variables">The names of all environment variables.</param>
    /// <param name="runsMembers">
    /// Whether the command runs members. Such a command warns about every unknown variable. Other commands are often
    /// used in scripts, so they warn only about likely misspellings.
    /// </param>
    public static IEnumerable<string> GetWarnings(IEnumerable<string> variables, bool runsMembers)
    {
        foreach (var name in variables.Where(IsUnknown).Order(StringComparer.Ordinal))
        {
            var similar = FindSimilarName(name);
            var isForApplication = name.StartsWith(DotNetConfigurationPrefix, StringComparison.OrdinalIgnoreCase);
            if (runsMembers || (similar is not null && !isForApplication))
            {
                var hint = similar is null ? "Correct its name or unset it." : $"Did you mean {similar}?";
                yield return $"warning: The environment variable {name} is not a setting and is ignored. {hint}";
            }
        }
    }

    private static bool IsUnknown(string name) =>
        name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
        && !KnownCliVariableNames.Contains(name, StringComparer.OrdinalIgnoreCase)
        && !Settings.IsKnownKey(
            name[Prefix.Length..].Replace("__", ":", StringComparison.Ordinal),
            SettingScope.Standalone
        );

    private static string? FindSimilarName(string name)
    {
        var settings = Settings
            .In(SettingScope.Standalone)
            .Select(setting => ServerConfiguration.GetVariableName(setting.Key));
        var closest = KnownCliVariableNames.Concat(settings).MinBy(DistanceTo)!;

        // Allow fewer edits for a short name. Otherwise, every name of two letters would resemble ORDO_CA.
        return DistanceTo(closest) <= Math.Min(MaxEditDistance, (closest.Length - Prefix.Length - 1) / 2)
            ? closest
            : null;

        int DistanceTo(string known) => EditDistance(NormalizeName(name), NormalizeName(known));
    }

    private static string NormalizeName(string name) =>
        name.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant();

    /// <summary>Returns the Levenshtein distance.</summary>
    private static int EditDistance(string from, string to)
    {
        var previous = Enumerable.Range(0, to.Length + 1).ToArray();
        foreach (var character in from)
        {
            var current = new int[to.Length + 1];
            current[0] = previous[0] + 1;
            for (var i = 1; i <= to.Length; i++)
            {
                var replace = previous[i - 1] + (character == to[i - 1] ? 0 : 1);
                var insertOrDelete = Math.Min(current[i - 1], previous[i]) + 1;
                current[i] = Math.Min(replace, insertOrDelete);
            }

            previous = current;
        }

        return previous[^1];
    }
}
