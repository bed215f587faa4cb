namespace Ordo.Cli.Tests;

public sealed class EnvironmentCheckTests
{
    [Theory]
    [InlineData("ORDO_BOOTSRAP", "ORDO_BOOTSTRAP")]
    [InlineData("ORDO_TLS_CERTIFICATE", "ORDO_TLS__CERTIFICATE")]
    [InlineData("ORDO_ACCESS__ADMN", "ORDO_ACCESS__ADMIN")]
    [InlineData("ordo_election__timeoutMin", "ORDO_ELECTION__TIMEOUTMINMS")]
    [InlineData("ORDO_SERVERS", "ORDO_SERVER")]
    public void Every_command_suggests_the_name_that_was_meant(string name, string meant)
    {
        var warning = Assert.Single(EnvironmentCheck.Warnings([name], runsMembers: false));
        Assert.Contains(name, warning, StringComparison.Ordinal);
        Assert.EndsWith($"Did you mean {meant}?", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ORDO_SOMETHING_ELSE")]
    [InlineData("ORDO_CLUSTER__MEMBERS__0__ADRESS")]
    [InlineData("ORDO__TOKEN")]
    public void Only_a_member_warns_about_other_unknown_names(string name)
    {
        Assert.Single(EnvironmentCheck.Warnings([name], runsMembers: true));
        Assert.Empty(EnvironmentCheck.Warnings([name], runsMembers: false));
    }

    [Fact]
    public void Known_names_and_those_of_other_programs_get_no_warning()
    {
        string[] names = ["PATH", "ORDO_TOKEN", "ORDO_MEMBER", "ORDO_tls__key", "ORDO_CLUSTER__MEMBERS__0__ADDRESS"];
        Assert.Empty(EnvironmentCheck.Warnings(names, runsMembers: true));
    }
}
