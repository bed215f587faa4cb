namespace Ordo.TestSupport;

/// <summary>Determines which other tests may run at the same time as a test. The kinds run in this order.</summary>
public enum TestKind
{
    /// <summary>
    /// The result does not depend on how fast the test runs. Such tests may keep all cores busy, and run beside each
    /// other.
    /// </summary>
    Deterministic,

    /// <summary>
    /// A timeout can change the result, because it runs on the system clock, or because the test advances its clock
    /// while members exchange messages. Such tests run only beside a few others of their kind.
    /// </summary>
    RealTime,

    /// <summary>The test needs real time and also keeps the cores busy, so it runs alone.</summary>
    Exclusive,
}
