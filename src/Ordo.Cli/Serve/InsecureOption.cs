using System.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Serve;

/// <summary>The option <c>--insecure</c> of the commands that create a cluster or run its members.</summary>
internal static class InsecureOption
{
    public static Option<bool> Create() =>
        new("--insecure") { Description = "Let a new cluster or member serve other machines without TLS and users." };

    /// <summary>Passes the option to all settings that this process and its children read from now on.</summary>
    public static void ApplyToEnvironment(ParseResult parsed, Option<bool> option)
    {
        if (parsed.GetValue(option))
        {
            Environment.SetEnvironmentVariable(ServerConfiguration.GetVariableName("insecure"), "true");
        }
    }
}
