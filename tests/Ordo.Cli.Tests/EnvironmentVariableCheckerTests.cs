namespace Ordo.Cli.Tests;

public sealed class EnvironmentVariableCheckerTests
{
    [Theory]
    [InlineData("ORDO_INSECRE", "ORDO_INSECURE")]
    [InlineData("ORDO_TLS_CERTIFICATE", "ORDO_TLS__CERTIFICATE")]
    [InlineData("ORDO_ACCESS__ADMNTOKEN", "ORDO_ACCESS__ADMINTOKEN")]
    [InlineData("ordo_election__timeoutMn", "ORDO_ELECTION__TIMEOUTMIN")]
    [InlineData("ORDO_SERVERS", "ORDO_SERVER")]
    public void Suggests_the_correct_name_for_a_misspelled_variable(string name, string suggestion)
    {
        var warning = Assert.Single(EnvironmentVariableChecker.GetWarnings([name], runsMembers: false));
        Assert.Contains(name, warning, StringComparison.Ordinal);
        Assert.EndsWith($"Did you mean {suggestion}?", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ORDO_SOMETHING_ELSE")]
    [InlineData("ORDO_CLUSTER__MEMBERS__0__ADRESS")]
    [InlineData("ORDO__TOKEN")]
    public void Only_members_warn_about_other_unknown_variables(string name)
    {
        Assert.Single(EnvironmentVariableChecker.GetWarnings([name], runsMembers: true));
        Assert.Empty(EnvironmentVariableChecker.GetWarnings([name], runsMembers: false));
    }

    [Fact]
    public void Known_and_unrelated_variables_cause_no_warning()
    {
        string[] names =
        [
            "PATH",
            "ORDO_FENCE",
            "ORDO_FENCING_TOKEN",
            "ORDO_TOKEN",
            "ORDO_MEMBER",
            "ORDO_tls__key",
            "ORDO_CLUSTER__MEMBERS__0__ADDRESS",
        ];
        Assert.Empty(EnvironmentVariableChecker.GetWarnings(names, runsMembers: true));
    }
}
