namespace Ordo.StateMachine.Tests;

/// <summary>Tests the preconditions of operations on the tree.</summary>
public sealed class TreeOperationTests
{
    private readonly StateMachineDriver _driver = new();

    [Fact]
    public void A_node_with_children_cannot_be_deleted()
    {
        _driver.ChangeTree(new CreateNode("/a", null), new CreateNode("/a/b", null));

        Assert.Equal(CommandStatus.NodeNotEmpty, _driver.UpdateTree(new DeleteNode("/a")).Status);
        Assert.True(_driver.HasNode("/a/b"));
    }

    [Theory]
    [InlineData(0, CommandStatus.NodeVersionMismatch)]
    [InlineData(1, CommandStatus.Ok)]
    [InlineData(2, CommandStatus.NodeVersionMismatch)]
    public void A_conditional_operation_needs_the_current_version(int version, CommandStatus expected)
    {
        _driver.ChangeTree(new CreateNode("/a", null), new SetNodeData("/a", [1]));
        TreeOperation[] operations =
        [
            new CheckNode("/a", version),
            new SetNodeData("/a", [2], version),
            new DeleteNode("/a", version),
        ];

        // Each operation gets its own copy of the state.
        Assert.All(operations, operation => Assert.Equal(expected, _driver.Restart().UpdateTree(operation).Status));
    }

    [Fact]
    public void A_check_of_the_creation_detects_a_recreated_node()
    {
        var created = _driver.UpdateTree(new CreateNode("/a", null)).GetPayload<UpdatedTree>().Results[0].Stat;
        var check = new CheckNode("/a", created.Version, created.CreatedPosition);
        Assert.Equal(FeatureLevel.Second, new UpdateTreeCommand([check], AclIdentity.Anyone).RequiredFeatureLevel);
        Assert.Equal(CommandStatus.Ok, _driver.UpdateTree(check).Status);

        _driver.ChangeTree(new DeleteNode("/a"), new CreateNode("/a", null));

        Assert.Equal(CommandStatus.NodeVersionMismatch, _driver.UpdateTree(check).Status);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("/a\0")]
    public void An_invalid_path_is_rejected(string path) =>
        Assert.Equal(CommandStatus.InvalidPath, _driver.UpdateTree(new DeleteNode(path)).Status);
}
