namespace Ordo.TestSupport;

/// <summary>
/// Names the kind of a test. A method's kind overrides that of its class, and a class's kind overrides that of its
/// assembly. A test without this attribute is <see cref="TestKind.Deterministic"/>.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class KindAttribute(TestKind kind) : Attribute
{
    public TestKind Kind => kind;
}
