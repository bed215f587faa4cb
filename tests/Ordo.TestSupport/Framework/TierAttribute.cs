namespace Ordo.TestSupport;

/// <summary>
/// Names the lowest tier in which a test runs. A method's tier overrides that of its class, and a class's tier
/// overrides that of its assembly. A test without this attribute is in the default tier.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public class TierAttribute(TestTier tier) : Attribute
{
    public TestTier Tier => tier;
}

/// <summary>Puts a test into a part of <see cref="TestTier.All"/>.</summary>
/// <param name="tier">A lower tier that runs the test too, usually in a short form.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class PartAttribute(TestPart part, TestTier tier = TestTier.All) : TierAttribute(tier)
{
    public TestPart Part => part;
}
