namespace Ordo.StateMachine.Tests;

/// <summary>Who may do what, as the order says it.</summary>
public sealed class AccessTests
{
    private static readonly AccessRule[] Everything = [new(Right.Admin, "")];

    private readonly Driver _driver = new();

    public AccessTests() => _driver.Apply(new RaiseLevelCommand(FeatureLevel.Members));

    [Fact]
    public void Somebody_may_always_do_everything_once_anybody_is_known()
    {
        Assert.Equal(CommandStatus.NoAdmin, Set("shop", new AccessRule(Right.Admin, "shop.")).Status);
        Assert.Equal(CommandStatus.Ok, Set("boss", Everything).Status);
        Assert.Equal(CommandStatus.Ok, Set("shop", new AccessRule(Right.Take, "shop.")).Status);
        Assert.Equal(CommandStatus.NoAdmin, Set("boss").Status);
        Assert.Equal(CommandStatus.NotFound, Set("nobody").Status);
        Assert.Equal(["boss", "shop"], _driver.State.Access.Users.Select(user => user.Name));
    }

    [Fact]
    public void The_first_admin_of_a_new_cluster_is_one_whoever_asks()
    {
        Set("boss", Everything);
        Assert.True(_driver.Apply(new SetAccessCommand("admin", new byte[32], Everything, OnlyFirst: true)).Existed);
        Assert.Equal("boss", Assert.Single(_driver.State.Access.Users).Name);
    }

    [Fact]
    public void A_right_includes_those_before_it_on_names_that_begin_so()
    {
        var user = new AccessUser("shop", default, [new(Right.Take, "shop."), new(Right.Read, "")]);
        Assert.True(user.May(Right.Take, "shop.orders") && user.May(Right.Read, "other") && user.May(Right.None, ""));
        Assert.False(
            user.May(Right.Admin, "shop.orders")
                || user.May(Right.Take, "shop")
                || user.May(Right.Take, "")
                || user.IsAdmin
        );
    }

    [Fact]
    public void New_rights_keep_the_token_and_a_snapshot_keeps_all()
    {
        var digest = Enumerable.Range(0, 32).Select(place => (byte)place).ToArray();
        _driver.Apply(new SetAccessCommand("boss", digest, Everything));
        Set("boss", new AccessRule(Right.Read, "x"), Everything[0]);
        var restored = Images.Restore(_driver.State.Image());
        Assert.Equal(_driver.State.Hash, restored.Hash);
        Assert.Equal(digest, Assert.Single(restored.Access.Users).Digest.ToArray());
    }

    private CommandResult Set(string name, params AccessRule[] rules) =>
        _driver.Apply(new SetAccessCommand(name, default, rules));
}
