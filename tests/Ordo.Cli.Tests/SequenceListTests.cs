using Ordo.Cli.Sequences;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests;

public sealed class SequenceListTests
{
    private const string Header = "name  last  step  state  last used\n";

    [Theory]
    [InlineData("shop.123  41  1  active  2026-05-04T10:00Z")]
    [InlineData("shop.123  none, begins with 42  1  active  2026-05-04T10:00Z")]
    [InlineData("shop.123  unknown after a restore  -  deleted  -")]
    public void Row_has_a_condition_and_is_rejected_if_it_is_cut_off(string row)
    {
        var request = Assert.Single(SequenceList.Read(new StringReader(Header + row)));
        Assert.Equal("shop.123", request.Name);
        Assert.True(request.MustBeDeleted || request.ExpectedLastUsedAt is not null);

        for (var length = 1; length < row.Length; length++)
        {
            AssertRejected(Header + row[..length]);
            AssertRejected($"{row}\n{row[..length]}");
        }
    }

    [Fact]
    public void Row_without_a_last_use_is_rejected() => AssertRejected("a  41  1  active  unknown");

    [Fact]
    public void Name_is_rejected_if_it_may_be_cut_off()
    {
        AssertRejected("shop.122\nshop.12");
        var requests = SequenceList.Read(new StringReader("shop.122\r\nshop.123\r\n"));
        Assert.Equal(["shop.122", "shop.123"], requests.Select(request => request.Name));
    }

    private static void AssertRejected(string input) =>
        Assert.Throws<CommandException>(() => SequenceList.Read(new StringReader(input)).ToList());
}
