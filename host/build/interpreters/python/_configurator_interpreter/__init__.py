"""The interpreter for Python source. Its top-level code runs in each instance, but behaves as if a build had run it."""
