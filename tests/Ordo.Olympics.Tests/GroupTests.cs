using Ordo.Olympics.Core;

namespace Ordo.Olympics.Tests;

public sealed class GroupTests
{
    private readonly Group _group = new();

    public GroupTests()
    {
        _group.Apply(new GroupChange.Join(0, Run: 10, "a:0"));
        _group.Apply(new GroupChange.Join(1, Run: 11, "a:1"));
        _group.Apply(new GroupChange.Join(7, Run: 17, "a:7", IsForeign: true));
    }

    [Fact]
    public void The_foreign_member_is_removed_when_another_member_joins()
    {
        _group.Apply(new GroupChange.Join(2, Run: 12, "a:2"));
        Assert.Null(_group.Foreign);
        Assert.Equal([0, 1, 2], _group.Views[^1].Members.Keys.Order());
    }

    [Fact]
    public void The_foreign_member_is_removed_when_another_member_fails()
    {
        _group.Apply(new GroupChange.Leave(Run: 11));
        Assert.Null(_group.Foreign);
        Assert.Equal([0], _group.Living.Keys);
    }

    [Fact]
    public void A_stale_failure_report_does_not_remove_the_foreign_member()
    {
        _group.Apply(new GroupChange.Leave(Run: 9));
        Assert.Equal(new ForeignMember(7, Run: 17, "a:7", View: 3), _group.Foreign);
    }
}
