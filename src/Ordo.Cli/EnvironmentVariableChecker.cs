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

    /// <summary>
    /// The environment variables that CLI commands read or set. Variables that configure a member are not listed here.
    /// </summary>
    private static readonly string[] KnownCliVariableNames =
    [
        ConnectionResolver.ContextVariable,
        ConnectionResolver.ServerVariable,
        ConnectionResolver.TokenVariable,
        ConnectionResolver.TokenFileVariable,
        ConnectionResolver.AllowInsecureTokenVariable,
        ConnectionResolver.CaVariable,
        ConnectionResolver.CertificateVariable,
        ConnectionResolver.CertificateKeyVariable,
        ContextFile.PathVariable,
        LockedCommandRunner.TokenVariable,
        LockedCommandRunner.FenceVariable,
    ];

    /// <summary>Returns one warning for each unknown name.</summary>
    public static IEnumerable<string> GetWarnings(IEnumerable<string> names) =>
        names
            .Where(IsUnknown)
            .Order(StringComparer.Ordinal)
            .Select(name =>
                $"warning: The environment variable {name} is not a setting. Correct its name or unset it."
            );

    private static bool IsUnknown(string name) =>
        name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
        && !KnownCliVariableNames.Contains(name, StringComparer.OrdinalIgnoreCase)
        && !Settings.IsKnownKey(
            name[Prefix.Length..].Replace("__", ":", StringComparison.Ordinal),
            SettingScope.Standalone
        );
}
