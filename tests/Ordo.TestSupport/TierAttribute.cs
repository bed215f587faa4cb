using System.Reflection;
using Xunit.v3;

namespace Ordo.TestSupport;

/// <summary>
/// The trait that names the lowest tier in which a test runs. A method's tier overrides that of its class, and a
/// class's tier overrides that of its assembly. A test without the trait is in the default tier.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class TierAttribute(TestTier tier) : Attribute, ITraitAttribute
{
    public TestTier Tier => tier;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", tier.ToString())];

    /// <summary>Returns the tier of a test method, or of its class if <paramref name="method"/> is null.</summary>
    internal static TestTier GetTier(Type testClass, MethodInfo? method)
    {
        var nearest = method?.GetCustomAttribute<TierAttribute>()
            ?? testClass.GetCustomAttribute<TierAttribute>()
            ?? testClass.Assembly.GetCustomAttribute<TierAttribute>();
        return nearest?.Tier ?? TestTier.Default;
    }
}
