namespace Sampan.Lives.Tests.Deployments;

/// <summary>The types in which the versions of a shop differ.</summary>
internal static class ShopTypes
{
    public interface INumber
    {
        static abstract int Value { get; }
    }

    public interface IService
    {
        /// <summary>Describes the tip. The usual one is no part of a receipt.</summary>
        string Describe();

        void Give(int tip);
    }

    public readonly struct Zero : INumber
    {
        public static int Value => 0;
    }

    public readonly struct Next<T> : INumber
        where T : INumber
    {
        public static int Value => T.Value + 1;
    }

    public static class Earlier
    {
        public enum Kind
        {
            Card,
            Cash,
        }
    }

    public static class Inserted
    {
        public enum Kind
        {
            Card,
            Cheque,
            Cash,
        }
    }

    public static class Appended
    {
        public enum Kind
        {
            Card,
            Cash,
            Voucher,
        }
    }

    public sealed class Plain
    {
        public int Number { get; set; }
    }

    public sealed class Noted
    {
        public int Number { get; set; }

        public string Note { get; set; } = "new";
    }

    public sealed class Untipped : IService
    {
        public int Table { get; set; }

        public string Describe() => string.Empty;

        public void Give(int tip) => Assert.Equal(0, tip);
    }

    public sealed class Tipped : IService
    {
        private const int Usual = 1;

        public int Table { get; set; }

        public int Tip { get; set; } = Usual;

        public string Describe() => Tip == Usual ? string.Empty : $" with a tip of {Tip}";

        public void Give(int tip) => Tip += tip;
    }
}
