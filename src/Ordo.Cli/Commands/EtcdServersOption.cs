using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Commands;

/// <summary>The option <c>--etcd</c> of the commands that write an <c>ordo.json</c>.</summary>
internal static class EtcdServersOption
{
    /// <summary>Returns the servers, or null if the option is absent.</summary>
    /// <exception cref="CommandException">The list is empty, or has an invalid address.</exception>
    public static IReadOnlyList<string>? Parse(string? value)
    {
        if (value is null)
        {
            return null;
        }

        var setting = Settings.Get(SettingKeys.EtcdServers);
        return SettingText.ParseList(value) is [_, ..] servers && setting.Accepts(servers)
            ? servers
            : throw CommandException.Usage($"--etcd is '{value}'; allowed: {setting.AllowedValues}.");
    }
}
