using Ordo.Primitives;

namespace Ordo.Raft.Tests;

/// <summary>Tests the quorum calculations for elections and commits.</summary>
public sealed class VoterSetTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 2)]
    [InlineData(4, 3)]
    [InlineData(5, 3)]
    [InlineData(7, 4)]
    public void Quorum_is_more_than_half_of_the_voters(int count, int quorumSize) =>
        Assert.Equal(quorumSize, CreateVoters(count).QuorumSize);

    [Theory]
    [InlineData(new long[] { 4 }, 4)]
    [InlineData(new long[] { 4, 9 }, 4)]
    [InlineData(new long[] { 9, 2, 5 }, 5)]
    [InlineData(new long[] { 9, 2, 5, 7 }, 5)]
    [InlineData(new long[] { 1, 1, 8, 8, 3 }, 3)]
    public void Quorum_index_is_the_highest_index_reached_by_a_quorum(long[] values, long expected)
    {
        var voters = CreateVoters(values.Length);
        var copy = values.ToArray();

        Assert.Equal(expected, voters.ComputeQuorumIndex(values));
        Assert.Equal(copy, values);
        Assert.True(values.Count(v => v >= expected) >= voters.QuorumSize);
    }

    [Fact]
    public void Voters_are_sorted_by_member_id()
    {
        var voters = new VoterSet([new MemberId(9), new MemberId(2), new MemberId(5)]);

        Assert.Equal([2, 5, 9], Enumerable.Range(0, voters.Count).Select(index => voters[index].Value));
        Assert.Equal(1, voters.IndexOf(new MemberId(5)));
        Assert.Equal(-1, voters.IndexOf(new MemberId(3)));
    }

    [Theory]
    [InlineData()]
    [InlineData(1, 1)]
    [InlineData(0, 1)]
    [InlineData(1, 256)]
    public void Rejects_an_empty_set_and_duplicate_or_out_of_range_ids(params int[] members) =>
        Assert.Throws<ArgumentException>(() => new VoterSet(members.Select(m => new MemberId(m))));

    private static VoterSet CreateVoters(int count) => new(Enumerable.Range(1, count).Select(n => new MemberId(n)));

    [Fact]
    public void Ring_distance_wraps_around()
    {
        var set = new VoterSet([new(1), new(4), new(7)]);
        Assert.Equal((1, 2), (set.GetRingDistance(new(1), new(4)), set.GetRingDistance(new(1), new(7))));
        Assert.Equal((1, 2), (set.GetRingDistance(new(7), new(1)), set.GetRingDistance(new(4), new(1))));
    }
}
