"""What the integrations of job systems share. It knows no framework."""
