using System.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Serve;

/// <summary>The option <c>--zookeeper-super</c> of the commands that run members.</summary>
internal static class ZooKeeperSuperUserOption
{
    /// <summary>The environment variable that has the same effect as the option.</summary>
    public static string VariableName => ServerConfiguration.GetVariableName(SettingKeys.ZooKeeperSuperUser);

    public static Option<string?> Create()
    {
        var option = new Option<string?>("--zookeeper-super")
        {
            Description =
                "The digest credentials with which a ZooKeeper client bypasses ACLs. To keep them out of the "
                + $"process list, set {VariableName} instead.",
            HelpName = "USER:PASSWORD",
        };
        option.Validators.Add(result =>
        {
            if (!result.Tokens.All(token => Settings.Get(SettingKeys.ZooKeeperSuperUser).Accepts(token.Value)))
            {
                result.AddError("--zookeeper-super must be USER:PASSWORD");
            }
        });
        return option;
    }
}
