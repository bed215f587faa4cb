namespace Ordo.StateMachine.Tests;

/// <summary>Tests the command with which members change the cluster configuration when there is no leader.</summary>
public sealed class ChangeConfigurationTests
{
    private readonly StateMachineDriver _driver = new();

    [Fact]
    public void Only_the_first_of_two_concurrent_changes_takes_effect()
    {
        var first = CreateChange(1);
        var second = CreateChange(2);

        Assert.Equal(CommandStatus.Ok, _driver.Apply(first).Status);
        Assert.Equal(CommandStatus.ConfigurationMismatch, _driver.Apply(second).Status);

        Assert.Equal([1], _driver.State.EncodedClusterConfiguration.ToArray());
        Assert.Equal(CommandStatus.Ok, _driver.Restart().Apply(CreateChange(2)).Status);
    }

    [Fact]
    public void Change_has_no_effect_if_its_sender_was_revoked_earlier_in_the_log()
    {
        _driver.CreateOrUpdateUserWithPermission("root", Permission.Admin);
        var sender = _driver.CreateOrUpdateUserWithPermission("fired", Permission.Admin).TokenPrincipal;
        Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(sender, CreateChange(1)).Status);

        _driver.RevokeUser("fired");

        Assert.Equal(CommandStatus.Unauthenticated, _driver.ApplyAs(sender, CreateChange(2)).Status);
        Assert.Equal([1], _driver.State.EncodedClusterConfiguration.ToArray());
    }

    private ChangeConfigurationCommand CreateChange(byte configuration) =>
        ChangeConfigurationCommand.Create(_driver.State, new[] { configuration });
}
