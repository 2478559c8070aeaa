"""The torture program for the operator's life: `world` has the ensemble and the demands, `steps` what happens to it."""
