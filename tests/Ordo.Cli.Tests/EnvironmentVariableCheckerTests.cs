namespace Ordo.Cli.Tests;

public sealed class EnvironmentVariableCheckerTests
{
    [Theory]
    [InlineData("ORDO_SOMETHING_ELSE")]
    [InlineData("ORDO_CLUSTER__MEMBERS__0__ADRESS")]
    [InlineData("ORDO__TOKEN")]
    public void Warns_about_unknown_variables(string name)
    {
        Assert.Single(EnvironmentVariableChecker.GetWarnings([name]));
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
        Assert.Empty(EnvironmentVariableChecker.GetWarnings(names));
    }
}
