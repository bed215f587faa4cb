namespace Aspire.Hosting.ApplicationModel;

/// <summary>A local Ordo cluster. All members run in one process of <c>ordo up</c>.</summary>
/// <remarks>Each member has one HTTP endpoint. They are named <c>member-1</c>, <c>member-2</c> and so on.</remarks>
public sealed class OrdoResource : ExecutableResource, IResourceWithConnectionString
{
    internal OrdoResource(string name, string command, string workingDirectory)
        : base(name, command, workingDirectory) { }

    /// <summary>
    /// The URLs of the members, separated by commas. In publish mode, this is the value that the deployer supplies.
    /// </summary>
    public ReferenceExpression ConnectionStringExpression { get; internal set; } = ReferenceExpression.Empty;
}
