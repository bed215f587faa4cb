using Ordo.Olympics.Core;

namespace Ordo.Olympics.Tests;

public sealed class MulticastGroupTests
{
    private readonly MulticastGroup _group = new();

    public MulticastGroupTests()
    {
        _group.Apply(new GroupChange.Join(0, Incarnation: 10, "a:0"));
        _group.Apply(new GroupChange.Join(1, Incarnation: 11, "a:1"));
        _group.Apply(new GroupChange.Join(7, Incarnation: 17, "a:7", IsForeign: true));
    }

    [Fact]
    public void The_foreign_member_is_removed_when_another_member_joins()
    {
        _group.Apply(new GroupChange.Join(2, Incarnation: 12, "a:2"));
        Assert.Null(_group.ForeignMember);
        Assert.Equal([0, 1, 2], _group.Views[^1].Members.Keys.Order());
    }

    [Fact]
    public void The_foreign_member_is_removed_when_another_member_fails()
    {
        _group.Apply(new GroupChange.RemoveMember(Incarnation: 11));
        Assert.Null(_group.ForeignMember);
        Assert.Equal([0], _group.LiveMembers.Keys);
    }

    [Fact]
    public void A_stale_failure_report_does_not_remove_the_foreign_member()
    {
        _group.Apply(new GroupChange.RemoveMember(Incarnation: 9));
        Assert.Equal(new ForeignMember(7, Incarnation: 17, "a:7", View: 3), _group.ForeignMember);
    }
}
